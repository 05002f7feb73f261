using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Data.Uploads;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams;

/// <summary>
/// Runs streams: pipelines over unbounded inputs. A stream counts each event exactly once, even if a silo dies, and resumes after a restart
/// of the whole cluster.
/// <code>
/// await cluster.Streams.From(new TextFiles("/data/logs/*.log"))
///     .SelectMany(line => line.Words()).CountByKey()
///     .ToView("words")
///     .StartAsync("words");
/// </code>
/// </summary>
public sealed class ClusterStreams
{
    private const int MaxNameLength = 64;
    private readonly IGrainFactory _grains;

    internal ClusterStreams(IGrainFactory grains) => _grains = grains;

    private IStreamIndexGrain Index => _grains.GetGrain<IStreamIndexGrain>(0);

    /// <summary>Begins a pipeline with the events of a source. Nothing is read until the stream starts.</summary>
    public EventStream<T> From<T>(StreamSource<T> source)
    {
        ArgumentNullException.ThrowIfNull(source);
        var node = EventNode<T>.Of(source);
        node.Owner = this;
        return new(source is LiveRows<T> ? new LiveRowsNode<T>(new NodeParts([node], [], node.Parts.Settings)) : node);
    }

    /// <summary>Gets a handle to the stream with the given name, without contacting the cluster.</summary>
    public StreamJob Get(string name)
    {
        ThrowIfInvalid(name);
        return new StreamJob(_grains, name);
    }

    /// <summary>Lists all streams that have been started and not deleted, sorted by name.</summary>
    public async Task<IReadOnlyList<StreamStatus>> ListAsync(CancellationToken cancellationToken = default)
    {
        var names = await Index.ListAsync(cancellationToken).ConfigureAwait(false);
        var found = await Task.WhenAll(names.Select(name => _grains.GetGrain<IStreamGrain>(name).GetStatusAsync(cancellationToken)))
            .ConfigureAwait(false);
        return [.. found.OfType<StreamStatus>().OrderBy(status => status.Name, StringComparer.Ordinal)];
    }

    /// <summary>Reads all rows of a view, in no particular order. To filter or join them, use <c>cluster.Sql</c>.</summary>
    /// <remarks>
    /// Waits up to 15 seconds for a new stream to read its sources to their ends. A name such as <c>stale.totals</c> reads the rows
    /// at once, even if they are incomplete or a fault has stopped the stream.
    /// </remarks>
    /// <typeparam name="T">
    /// The view's row type, a type with a subset of its properties, or <see cref="System.Text.Json.JsonElement"/>.
    /// </typeparam>
    /// <exception cref="StreamNotFoundException">No stream has a view with this name.</exception>
    /// <exception cref="ClusterException">
    /// The view is incomplete, a fault has stopped its stream, its rows exceed 64 MiB, or one of its functions threw an exception.
    /// </exception>
    public async Task<IReadOnlyList<T>> ReadViewAsync<T>(string name, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var rows = await _grains.GetGrain<IStreamAccessGrain>(0).ReadViewAsync(name, cancellationToken).ConfigureAwait(false);
        return ViewFormat<T>.Read(rows?.Lines ?? throw new StreamNotFoundException($"No stream of the cluster has a view {name}."));
    }

    internal async Task<StreamJob> StartAsync(string name, IReadOnlyList<Node> outputs, CancellationToken cancellationToken) =>
        await StartAsync(PlanOf(name, outputs, out var assemblies), assemblies, [], cancellationToken).ConfigureAwait(false);

    internal async Task<StreamUpgrade> PlanUpgradeAsync(string name, IReadOnlyList<Node> outputs, CancellationToken cancellationToken)
    {
        var plan = PlanOf(name, outputs, out var assemblies);
        var running = await _grains.GetGrain<IStreamGrain>(name).LocateAsync(cancellationToken).ConfigureAwait(false)
            ?? throw Get(name).NotFound();
        var change = new PlanChange(running.Plan, plan);
        return new StreamUpgrade(change, token => StartAsync(plan, assemblies, [.. change.Dropped], token));
    }

    private async Task<StreamJob> StartAsync(
        StreamPlan plan, IReadOnlyList<Assembly> assemblies, StreamPiece[] mayDrop, CancellationToken cancellationToken)
    {
        var views = plan.Of(PieceKind.View).Select(view => view.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var other in views.Count > 0 ? await ListAsync(cancellationToken).ConfigureAwait(false) : [])
        {
            if (other.Name != plan.Name && other.Views.FirstOrDefault(views.Contains) is { } taken)
            {
                throw new ArgumentException(
                    $"The view {taken} belongs to the stream {other.Name}. Choose another name, or forget that stream.");
            }
        }

        var code = await new Uploader(_grains).ShipAsync(assemblies, cancellationToken).ConfigureAwait(false);
        plan = plan with { Assembly = code.Assembly, Revision = Guid.NewGuid() };
        await Index.AddAsync(plan.Name, cancellationToken).ConfigureAwait(false);
        try
        {
            await _grains.GetGrain<IStreamGrain>(plan.Name).StartAsync(plan, mayDrop, cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e) when (code.Explains(e))
        {
            throw new ArgumentException(code.Explain(e), e);
        }

        return new StreamJob(_grains, plan.Name);
    }

    internal static StreamPlan PlanOf(string name, IReadOnlyList<Node> outputs, out IReadOnlyList<Assembly> assemblies)
    {
        ThrowIfInvalid(name);
        var plan = StreamCode.Write(outputs, out assemblies);
        var pieces = StreamPieces.Of(StreamCode.Read(plan, assemblies));
        return pieces.Where(piece => piece.Name is not null).OrderBy(piece => piece.Kind == PieceKind.State)
            .GroupBy(piece => piece.Kind == PieceKind.State ? $"operator {piece.Name}" : piece.Title, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(same => same.Count() > 1) is { } twice
            ? throw new ArgumentException($"The stream {name} has the {twice.Key} twice. Give each a name of its own.")
            : new StreamPlan(name, (plan with { Culture = null }).Write(), null) { Pieces = pieces, Culture = plan.Culture };
    }

    internal static void ThrowIfInvalid(string name, string named = "a stream")
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxNameLength
            || name.Any(character => !char.IsAsciiLetterOrDigit(character) && character is not ('-' or '_' or '.')))
        {
            throw new ArgumentException(
                $"'{name}' cannot be the name of {named}. Use 1 to {MaxNameLength} letters, digits, '-', '_' or '.'.", nameof(name));
        }
    }
}
