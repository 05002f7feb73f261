using Cluster.Membership;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Cluster.Silo.Scaling;

/// <summary>Polls the load of all silos every few seconds, until requests for advice stop and Orleans collects the idle grain.</summary>
/// <remarks>
/// The desired silo count is persisted. Otherwise, after this grain's silo dies, the next activation would treat the number of surviving
/// silos as the desired count, and an autoscaler would remove another silo.
/// </remarks>
[GrainType("scaling")]
internal sealed class ScalingGrain(
    [PersistentState("scaling", "Default")] IPersistentState<ScalingState> stored,
    SiloCalls<ISiloLoads> loads,
    IOptions<ClusterRegistersOptions> registers,
    TimeProvider time) : Grain, IScalingGrain
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Answer = TimeSpan.FromSeconds(4);

    /// <summary>A stored count older than this is ignored.</summary>
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(10);

    private ScalingRule _rule = null!;
    private ScalingAdvice _advice = null!;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        _rule = new ScalingRule(now - stored.State.At < Validity ? stored.State.Wanted : 0, registers.Value.Replicas, now);
        await MeasureAsync(cancellationToken);
        this.RegisterGrainTimer(MeasureAsync, Period, Period);
    }

    public Task<ScalingAdvice> AdviseAsync(CancellationToken cancellationToken) => Task.FromResult(_advice);

    private async Task MeasureAsync(CancellationToken cancellationToken)
    {
        var measured = await Task.WhenAll(
            loads.Active.Select(silo => loads.At(silo).MeasureAsync().OrNullAfterAsync(Answer, time, null, cancellationToken)));
        var now = time.GetUtcNow();
        _advice = _rule.Evaluate(now, measured);
        if (stored.State.Wanted != _rule.Wanted || now - stored.State.At > Validity / 2)
        {
            stored.State = new ScalingState { Wanted = _rule.Wanted, At = now };
            await stored.WriteStateAsync(cancellationToken);
        }
    }
}

/// <summary>The latest desired silo count.</summary>
[GenerateSerializer, Alias("Cluster.Silo.Scaling.ScalingState")]
internal sealed class ScalingState
{
    [Id(0)]
    public int Wanted { get; set; }

    [Id(1)]
    public DateTimeOffset At { get; set; }
}
