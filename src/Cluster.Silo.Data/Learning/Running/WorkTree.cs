using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;
using Cluster.Silo;

namespace Cluster.Learning.Running;

/// <summary>Passes an order down a tree of silos, and merges the results on the way up. The driver and each relay run this code.</summary>
/// <param name="ask">Runs an order on a silo. Returns null if the silo does not respond.</param>
internal sealed class WorkTree(Func<SiloAddress, WorkOrder, Task<WorkAnswer?>> ask)
{
    private const int MaxChildren = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    public WorkTree(SiloCalls<ILearningHost> hosts, CallRetries retries, CancellationToken cancellationToken)
        : this((silo, order) => AskAsync(hosts, silo, order, retries, cancellationToken))
    {
    }

    /// <summary>Gets the results of the order's other silos. Each of their units is either in the result or listed as undone.</summary>
    /// <param name="order">The order.</param>
    /// <param name="own">The result of this silo's units.</param>
    /// <param name="isRelayed">False to call every silo from here.</param>
    /// <exception cref="TableException">A unit failed.</exception>
    public async Task<GatheredWork> GatherAsync(WorkOrder order, Task<Partial?> own, bool isRelayed = true)
    {
        var others = order.Others ?? [];
        var branches = others.Chunk(isRelayed ? (others.Length - 1) / MaxChildren + 1 : 1).ToArray();
        var answers = Array.ConvertAll(
            branches, branch => ask(branch[0].Silo, order with { Units = branch[0].Units, Others = branch[1..] }));
        await Task.WhenAll([own, .. answers]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        var gathered = new GatheredWork(await own, [], []);
        foreach (var (branch, pending) in branches.Zip(answers))
        {
            var answer = await pending;
            if (answer?.Error is { } error)
                throw new TableException(error);
            if (answer is not { State: WorkState.Done })
            {
                if (answer is not { State: WorkState.Incomplete })
                    gathered.Lost.Add(branch[0].Silo);
                gathered.Undone.AddRange(branch.SelectMany(share => share.Units));
                continue;
            }

            gathered.Undone.AddRange(answer.Undone ?? []);
            if (answer.Result is { } bytes)
                gathered = gathered with { Result = Merge(gathered.Result, LearningServices.Packer.FromBytes<Partial>(bytes)) };
        }
        return gathered;
    }

    public static Partial? Merge(Partial? one, Partial? other)
    {
        if (one is null)
            return other;
        return other is null ? one : one.Merge(other);
    }

    private static async Task<WorkAnswer?> AskAsync(
        SiloCalls<ILearningHost> hosts, SiloAddress silo, WorkOrder order, CallRetries retries, CancellationToken cancellationToken)
    {
        var isKnown = false;
        while (hosts.IsActive(silo) && await hosts.AskAsync(silo, RunAsync, retries, cancellationToken) is { Value: var answer })
        {
            if (answer.State is not (WorkState.Running or WorkState.Unknown))
                return answer;
            isKnown = answer.State == WorkState.Running;
        }
        return null;

        async Task<WorkAnswer> RunAsync(ILearningHost host)
        {
            var first = await host.RunAsync(isKnown ? order with { Work = null } : order, PollInterval);
            if (first.Length == 0)
                return first;
            var result = await Pieces.ReadAsync(first.Length, offset => host.ReadResultAsync(order.Training, order.Number, offset));
            return result is null ? new WorkAnswer(WorkState.Unknown) : first with { Result = result };
        }
    }
}

/// <summary>The outcome of an order on a silo and its subtree.</summary>
/// <param name="Result">The merged result; null if no unit produced one.</param>
/// <param name="Undone">The units that the result lacks.</param>
/// <param name="Lost">The children that did not respond, or that run another version.</param>
internal sealed record GatheredWork(Partial? Result, List<int> Undone, List<SiloAddress> Lost);
