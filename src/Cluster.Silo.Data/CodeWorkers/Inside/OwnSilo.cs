using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Silo.Compute;

/// <summary>The silo of this code worker. The worker's services use it in place of those of Orleans' silo.</summary>
internal sealed class OwnSilo(WorkerSettings settings, IServiceProvider services)
    : ILocalSiloDetails, IClusterMembershipService, IGrainServiceIds
{
    private readonly ChangeSignal _changed = new();
    private volatile ClusterMembershipSnapshot? _snapshot;

    public Guid Key => settings.Key;

    public IWorkerGate Gate =>
        field ??= services.GetRequiredService<IGrainFactory>().GetGrain<IWorkerGate>(IdOf(typeof(IWorkerGate), SiloAddress));

    public bool IsConnected => _snapshot is not null;

    public string Name => settings.Silo;

    public string ClusterId => services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId;

    public string DnsHostName => Environment.MachineName;

    public SiloAddress SiloAddress { get; } = SiloAddress.FromParsableString(settings.Address);

    public SiloAddress GatewayAddress { get; } = SiloAddress.FromParsableString(settings.Gateway);

    public ClusterMembershipSnapshot CurrentSnapshot => _snapshot!;

    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => WatchAsync();

    /// <summary>Offers the worker to the silo, and follows the membership until the connection fails.</summary>
    public async Task ServeAsync(ICodeWorker worker)
    {
        _snapshot = await Gate.WatchAsync(Key, long.MinValue);
        await Gate.JoinAsync(Key, services.GetRequiredService<IGrainFactory>().CreateObjectReference<ICodeWorker>(worker));
        while (true)
        {
            _snapshot = await Gate.WatchAsync(Key, _snapshot.Version.Value);
            _changed.Raise();
        }
    }

    /// <summary>Makes a call and blocks. The call must not need the caller's scheduler, which may run only one task at a time.</summary>
    public T Ask<T>(Func<IWorkerGate, Task<T>> call) => Task.Run(() => call(Gate)).GetAwaiter().GetResult();

    public GrainId IdOf(Type service, SiloAddress silo) =>
        SystemTargetGrainId.Create(GrainId.Parse(settings.GrainServices[service.FullName!], provider: null).Type, silo).GrainId;

    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException("Only the silo reads the membership store.");

    public Task<bool> TryKill(SiloAddress siloAddress) => throw new NotSupportedException("Only the silo changes the membership.");

    private async IAsyncEnumerable<ClusterMembershipSnapshot> WatchAsync([EnumeratorCancellation] CancellationToken stopping = default)
    {
        while (true)
        {
            var changed = _changed.Next;
            yield return CurrentSnapshot;
            await changed.WaitAsync(stopping);
        }
    }
}
