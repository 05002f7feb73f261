using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Cluster.Client;
using Cluster.Silo.Files;
using Cluster.Silo.Security;
using Cluster.Silo.Streams;
using Cluster.Silo.Streams.Inputs.Pushed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cluster.Silo.Compute;

/// <summary>
/// A code worker. It has the services of a silo's data slices, without their grains and background work, and is an Orleans client of its
/// silo's gateway.
/// </summary>
internal static class WorkerProgram
{
    /// <summary>A worker has no other gateway to try, and starts when the machine may be busiest.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Leaves room for the report when the heap is full.</summary>
    private static byte[]? _reserve = new byte[1 << 20];

    /// <summary>Never returns.</summary>
    public static void Run()
    {
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.DefaultThreadCurrentUICulture = CultureInfo.InvariantCulture;
        using var input = new StreamReader(Console.OpenStandardInput());
        Console.SetIn(TextReader.Null);
        if (input.ReadLine() is { } line)
        {
            // A signal to the process group must not end the worker while its silo still drains.
            using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
            using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => signal.Cancel = true);
            MemoryShares.Current = MemoryShares.Current with { IsWorker = true };
            EndWhenMemoryEnds();
            _ = Task.Run(() => ServeAsync(JsonSerializer.Deserialize<WorkerSettings>(line)!));
            input.ReadToEnd();
        }

        // The silo is gone. An ordinary exit would wait for the users' handlers.
        Process.GetCurrentProcess().Kill();
        Environment.Exit(0);
    }

    /// <summary>The exception can strike any work in the process, at any place. The silo finds the work that is to blame.</summary>
    private static void EndWhenMemoryEnds()
    {
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
        {
            if (thrown.Exception is OutOfMemoryException && Interlocked.Exchange(ref _reserve, null) is not null)
                Environment.FailFast(CodeProcess.OutOfMemory);
        };
        try
        {
            // If the kernel must end a process, it takes this one and not the silo.
            if (OperatingSystem.IsLinux())
                File.WriteAllText("/proc/self/oom_score_adj", "1000");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Some sandboxes forbid it. The silo still watches the workers' memory.
        }
    }

    private static async Task ServeAsync(WorkerSettings settings)
    {
        try
        {
            var connectionStrings = new SiloConnectionStrings();
            var services = CreateServices(settings, connectionStrings).BuildServiceProvider();
            await ((IHostedService)services.GetRequiredService<IClusterClient>()).StartAsync(CancellationToken.None);
            connectionStrings.Silo = services.GetRequiredService<OwnSilo>();
            await connectionStrings.Silo.ServeAsync(services.GetRequiredService<WorkerCalls>());
        }
        catch (Exception e)
        {
            await Console.Error.WriteLineAsync($"The code worker for the gateway {settings.Gateway} has failed. {e}");
            Environment.Exit(CodeProcess.Disconnected);
        }
    }

    private static ServiceCollection CreateServices(WorkerSettings settings, SiloConnectionStrings connectionStrings)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(settings.Configuration).Add(connectionStrings)
            .AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(settings.Options))).Build();
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(configuration);
        services.AddOrleansClient(configuration, client => client
            .UseStaticClustering(SiloAddress.FromParsableString(settings.Gateway).Endpoint)
            .Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = ConnectTimeout)
            .AddClusterConnectionLostHandler((_, _) => EndIfConnected(connectionStrings.Silo)));
        services.AddCluster(configuration);
        foreach (var file in settings.GrainAssemblies)
            services.AddSerializer(serializer => serializer.AddAssembly(Assembly.LoadFrom(file)));

        // The data slices expect Orleans' exceptions, and repeat calls themselves.
        services.Remove(services.Single(service => !service.IsKeyedService && service.ImplementationType == typeof(FailoverFilter)));
        var silo = new Builder(services, configuration);

        // The options are those of the silo, whose heap is larger.
        var shares = MemoryShares.Current;
        silo.AddClusterData(data => data.MemoryBytes = Math.Min(data.MemoryBytes, shares.TaskOutputs));
        silo.AddClusterData(data => data.TableBytes = Math.Min(data.TableBytes, shares.Table(data.Workers)));
        silo.AddClusterLearning(learning => learning.MemoryBytes = Math.Min(learning.MemoryBytes, shares.Data / 4 * 3));
        silo.AddClusterSql().AddPushedEvents().AddStreams();
        foreach (var package in settings.Packages)
            Type.GetType(package[0], throwOnError: true)!.GetMethod(package[1])!.Invoke(null, [silo]);

        if (AccessRules.From(configuration) is { } rules)
            services.AddSingleton(rules);

        services.AddSingleton(
            provider => new FileGuard(provider.GetRequiredService<IOptions<ClusterFilesOptions>>().Value, settings.Protected));
        services.AddSingleton(provider => new WorkerSet(provider.GetRequiredService<IOptions<ClusterDataOptions>>(), replacesStuck: true));
        services.AddSingleton(provider => new OwnSilo(settings, provider));
        services.AddSingleton<ILocalSiloDetails>(provider => provider.GetRequiredService<OwnSilo>());
        services.AddSingleton<IClusterMembershipService>(provider => provider.GetRequiredService<OwnSilo>());
        services.AddSingleton<IGrainServiceIds>(provider => provider.GetRequiredService<OwnSilo>());
        services.AddSingleton<ILoggerProvider, SiloLogs>();
        services.AddSingleton<WorkerCalls>();
        services.AddSingleton<IOutgoingGrainCallFilter, OwnOutputs>();
        services.AddKeyedSingleton<IGrainStorage, SiloStorage>("Default");
        return services;
    }

    /// <summary>The silo would wait for ever for the replies that were lost with the connection.</summary>
    private static void EndIfConnected(OwnSilo? silo)
    {
        if (silo is not null)
            Environment.Exit(CodeProcess.Disconnected);
    }

    private sealed record Builder(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}
