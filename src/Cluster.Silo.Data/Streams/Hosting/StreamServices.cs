using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Messaging.Hosting;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Pipelines;
using Cluster.Silo.Data.Uploads;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql;
using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>The services that a silo's streams share.</summary>
internal sealed class StreamServices(
    IServiceProvider provider,
    SiloCalls<IStreamHost> hosts,
    SiloUploads uploads,
    IOptions<ClusterDataOptions> options,
    TimeProvider time,
    ILogger<StreamHost> logger)
{
    // A load context lives as long as its pipeline is in use, and is unloaded by its finalizer.
    private readonly ConditionalWeakTable<StreamCode, AssemblyLoadContext?> _contexts = [];
    private readonly ConcurrentDictionary<string, (Guid Revision, StreamCode Code)> _loaded = [];

    public SiloCalls<IStreamHost> Hosts { get; } = hosts;

    /// <summary>
    /// The links for a stream's messages. They save a code worker the way through its own silo. A silo uses none, because large messages
    /// would delay its replicas.
    /// </summary>
    public Links? Links => MemoryShares.Current.IsWorker ? provider.GetService<Links>() : null;

    public TimeProvider Time { get; } = time;

    public ILogger Logger { get; } = logger;

    /// <summary>Resolved lazily, so that a silo without storage reaches the startup check that explains how to configure it.</summary>
    public IGrainStorage Storage => provider.GetRequiredKeyedService<IGrainStorage>("Default");

    public SqlPipelines SqlPipelines => provider.GetRequiredService<SqlPipelines>();

    public DeletionCosts DeletionCosts { get; } = provider.GetRequiredService<DeletionCosts>();

    public StreamDocuments Documents(string stream, CancellationToken stopping) => new(stream, Storage, Time, Logger, stopping);

    public MemoryWatch.WatchedWork WatchMemory(StreamPlan plan, Func<long> measure) => provider.GetRequiredService<MemoryWatch>()
        .Watch($"stream {plan.Name}", "Let it keep or produce less, add silos", measure);

    public TypeWatch WatchTypes(StreamCode code) => new(stop => RecheckAsync(code, stop));

    public IConnections Connections(StreamPlan plan) => new StreamConnections(plan, provider, this);

    /// <summary>Gets a stream's pipeline. It is cached, so the stream keeps running after a new build replaces its assembly.</summary>
    /// <inheritdoc cref="LoadAsync" path="/exception"/>
    public async Task<StreamCode> CodeOfAsync(StreamPlan plan)
    {
        if (_loaded.TryGetValue(plan.Name, out var known) && known.Revision == plan.Revision)
            return known.Code;

        var loaded = (plan.Revision, Code: await LoadAsync(plan, isResumed: true));
        return _loaded.AddOrUpdate(plan.Name, loaded, (_, other) => other.Revision == plan.Revision ? other : loaded).Code;
    }

    /// <summary>Checks that the targets of a pipeline's calls exist in the cluster.</summary>
    public Task CheckCallsAsync(StreamCode code, CancellationToken cancellationToken) => Task.WhenAll(
        code.Calls.Select(call => call.CheckAsync(new StreamCall(provider.GetRequiredService<ClusterClient>(), cancellationToken))));

    public void Release(string stream) => _loaded.TryRemove(stream, out _);

    /// <summary>Releases the pipelines of all other streams.</summary>
    public void KeepOnly(IEnumerable<string> streams)
    {
        foreach (var name in _loaded.Keys.Except(streams))
            _loaded.TryRemove(name, out _);
    }

    /// <summary>Loads a stream's pipeline, with its assemblies from its upload or from the folder that is allowed.</summary>
    /// <exception cref="ClusterException">An assembly is missing, or is another build.</exception>
    /// <exception cref="OrleansException">The storage failed; a later call may succeed.</exception>
    public async Task<StreamCode> LoadAsync(StreamPlan plan, bool isResumed = false)
    {
        try
        {
            var pipeline = PipelinePlan.Read(plan.Pipeline) with { Culture = plan.Culture };
            var build = await uploads.FetchAsync(plan.Assembly);
            var grains = provider.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Interfaces;
            build = pipeline.Root.Uses(ICallNode.SelectAsync) ? build?.Sharing(grains.Select(grain => grain.Assembly)) : build;
            var (context, assemblies) = PipelineAssemblies.Load(pipeline, plan.Assembly, build, options.Value, isResumed);
            var code = StreamCode.Read(pipeline, assemblies, plan);
            _contexts.Add(code, context);
            return code.Calls.SelectMany(call => call.Grains)
                .FirstOrDefault(grain => !grains.Contains(grain.IsGenericType ? grain.GetGenericTypeDefinition() : grain)) is { } unknown
                ? throw new ClusterException(
                    $"SelectAsync calls the grain {TypeNames.Of(unknown)}, which this silo has not loaded. Put the grain into a library, "
                    + "and reference that from the silos' project or list it in Cluster:Sagas:Assemblies.")
                : code;
        }
        catch (JobCodeException e)
        {
            // Clients do not know that type.
            throw new ClusterException(e.Message);
        }
    }

    private Task RecheckAsync(StreamCode code, CancellationToken stop) => provider.GetRequiredService<QueryRecheck>().RunAsync(code, stop);

    private sealed class StreamConnections(StreamPlan plan, IServiceProvider services, StreamServices shared) : IConnections
    {
        public IServiceProvider Services => services;

        public IStreamSource<T> Open<T>(StreamSource<T> source)
        {
            var input = source is PushedEvents<T> pushed ? InputNamed(pushed.Name) : null;
            if (input is not null)
                source = new PushedEvents<T>(plan.InboxOf(input));
            else if (source is SqlSource { Kind: SqlSourceKind.Pushed } followed)
                source = (StreamSource<T>)(object)(followed with { Name = plan.InboxOf(InputNamed(followed.Name)) });

            var opened = StreamConnectors.Create(source, services);
            (opened as Inputs.IFileSource)?.StreamStartedAt = plan.StartedAt ?? DateTimeOffset.MaxValue;
            (opened as Inputs.IFileSource)?.Globbing = plan.Format < 2 ? GlobOptions.LiteralBrackets : GlobOptions.None;
            (opened as Inputs.PushedEventSource<T>)?.Versions = input is { EarlierShapes: not null } ? new(input) : null;
            (opened as IOwningSource)?.Plan = plan;
            (opened as ITypedSource)?.Types =
                plan.Sql is null ? null : new(async stop => await shared.RecheckAsync(await shared.CodeOfAsync(plan), stop));
            return opened;

            StreamPiece InputNamed(string name) => plan.Of(PieceKind.Source).First(piece => piece.Name == name);
        }

        public PartInput? PartOf<T>(IStreamSource<T> source, AssignedPart part, StreamCode code) =>
            source is IStreamSource<SqlEvent> events ? services.GetRequiredService<SqlPipelines>().PartOf(events, part, code) : null;

        public IStreamSink<T> Open<T>(StreamSink<T> sink, int output) => StreamConnectors.Create(
            sink, new StreamOutput(plan.Name, plan.Of(PieceKind.Sink).ElementAt(output).Slot, plan.Life, plan.Format), services);
    }
}
