using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>
/// Stores a latch's record and serves its waiters' long polls. Duplicate activations see each other's changes through storage.
/// </summary>
[Reentrant]
[GrainType("countdownlatch")]
internal sealed class CountDownLatchGrain([FromKeyedServices("Default")] IGrainStorage storage) : Grain, ICountDownLatchGrain
{
    /// <summary>The maximum duration of a long poll. It must be shorter than the caller's response timeout.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private DurableRecord<LatchRecord> _latch = null!;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _latch = new DurableRecord<LatchRecord>(storage, "latch", this.GetGrainId());
        await _latch.RefreshAsync();
    }

    public Task<bool> TrySetCountAsync(Guid operation, int count) => _latch.ChangeAsync(latch => latch.TrySet(operation, count));

    public Task<int> CountDownAsync(Guid operation) => _latch.ChangeAsync(latch => latch.CountDown(operation));

    public async Task<int> GetCountAsync()
    {
        await _latch.RefreshAsync();
        return _latch.Current.Count;
    }

    public async Task<LatchNews> WaitAsync(long round)
    {
        var waitsFor = round == 0 ? _latch.Current.Round : round;
        if (!_latch.Current.IsOpenTo(waitsFor))
            await _latch.ChangesWithinAsync(MaxWait);
        if (!_latch.Current.IsOpenTo(waitsFor))
            await _latch.RefreshAsync();
        return new LatchNews(_latch.Current.IsOpenTo(waitsFor), waitsFor);
    }
}
