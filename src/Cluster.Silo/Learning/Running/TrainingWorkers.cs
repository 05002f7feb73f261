using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;
using Cluster.Silo.Compute;

namespace Cluster.Learning.Running;

/// <summary>
/// The silos that do the work of one training. Each keeps its units from round to round, since it has their blocks in memory. The units of
/// a silo that dies go to the others, which do its share of the present round again.
/// </summary>
internal sealed class TrainingWorkers(LearningServices services) : IAsyncDisposable
{
    /// <summary>Larger work is not sent, but done where the driver is.</summary>
    private const int MostBytes = 64 << 20;

    /// <summary>How often all silos may be lost before the training fails.</summary>
    private const int MostGatherings = 3;

    private static readonly Task<Partial?> Nothing = Task.FromResult<Partial?>(null);
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(2);

    /// <summary>A silo that is alive but does not answer for so long takes no part any more.</summary>
    private static readonly CallRetries Retries = new() { Within = TimeSpan.FromSeconds(30) };

    private readonly Guid _training = Guid.NewGuid();
    private TrainingMemory? _here;
    private readonly List<SiloAddress> _silos = [.. services.Hosts.Active];
    private readonly HashSet<SiloAddress> _used = [];
    private readonly Dictionary<(int Units, int Unit), SiloAddress> _owners = [];
    private readonly KeptNumbers _kept = new();
    private readonly Dictionary<SiloAddress, int> _known = [];
    private int _orders;
    private int _gathered;

    /// <summary>What the driver's silo keeps of the work that it does without a message.</summary>
    public TrainingMemory Here => _here ??= new TrainingMemory(Guid.NewGuid(), services);

    /// <summary>Does units of some work and merges their results; null if there is nothing in them.</summary>
    /// <param name="work">The work.</param>
    /// <param name="numbers">The numbers of the units to do, ascending.</param>
    /// <param name="units">How many units the work has in all.</param>
    /// <param name="isDirect">Whether the driver's silo does its share in <see cref="Here"/>, copying neither work nor result.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    /// <exception cref="TableException">A unit failed.</exception>
    public async Task<Partial?> ComputeAsync(
        Work work, IReadOnlyList<int> numbers, int units, bool isDirect, CancellationToken cancellationToken)
    {
        Partial? merged = null;
        for (List<int> open = [.. numbers], lost = []; open.Count > 0; (open, lost) = (lost, []))
        {
            var shares = Share(open, units);
            var own = shares.Find(share => isDirect && share.Key.Equals(services.Here));
            shares.Remove(own!);
            var results = await Task.WhenAll(
                shares.Count == 0 ? Nothing : SendAsync(work, shares, lost, cancellationToken),
                own is null ? Nothing : ComputeHereAsync(work, [.. own], cancellationToken));
            Partial[] parts = [.. results.Prepend(merged).OfType<Partial>()];
            merged = parts.Length < 2
                ? parts.FirstOrDefault()
                : await Task.Run(() => parts.Aggregate((all, part) => all.Merge(part)), cancellationToken);
        }
        return merged;
    }

    /// <inheritdoc cref="ComputeAsync(Work, IReadOnlyList{int}, int, bool, CancellationToken)"/>
    public Task<Partial?> ComputeAsync(Work work, IReadOnlyList<int> numbers, int units, CancellationToken cancellationToken) =>
        ComputeAsync(work, numbers, units, isDirect: false, cancellationToken);

    /// <summary>Does units of some work on the driver's silo, without a message.</summary>
    public Task<Partial?> ComputeHereAsync(Work work, IReadOnlyList<int> numbers, CancellationToken cancellationToken) =>
        services.ComputeAsync(work, numbers, Here, cancellationToken);

    /// <summary>Lets the silos forget the training. What does not arrive, they do by themselves after some minutes.</summary>
    public async ValueTask DisposeAsync()
    {
        _here?.Dispose();
        await Task.WhenAll(_used.Where(services.Hosts.IsActive).Select(silo => services.Hosts.At(silo).CloseAsync(_training)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // Neighbouring units go to one silo; those of a lost one to whoever has least.
    private List<IGrouping<SiloAddress, int>> Share(List<int> open, int units)
    {
        if (_silos.Count == 0 && _gathered++ < MostGatherings)
            _silos.AddRange(services.Hosts.Active);
        if (_silos.Count == 0)
            throw new TableException("No silo is left that takes part in the training. Run it again when the cluster is healthy.");
        var isFirst = !_owners.ContainsKey((units, open[0]));
        foreach (var unit in open)
        {
            if (_owners.TryGetValue((units, unit), out var owner) && _silos.Contains(owner))
                continue;
            _owners[(units, unit)] = isFirst
                ? _silos[(int)((long)unit * _silos.Count / units)]
                : _silos.MinBy(silo => _owners.Count(owned => owned.Key.Units == units && owned.Value.Equals(silo)))!;
        }
        return [.. open.GroupBy(unit => _owners[(units, unit)])];
    }

    // Adds the units of silos that do not answer to the lost ones.
    private async Task<Partial?> SendAsync(
        Work work, List<IGrouping<SiloAddress, int>> shares, List<int> lost, CancellationToken cancellationToken)
    {
        var known = shares.Min(share => _known.GetValueOrDefault(share.Key));
        var packed = await Task.Run(() => LearningServices.Packer.ToBytes(work, _kept, known), cancellationToken);
        if (packed.Length > Math.Min(MostBytes, services.Messages.WholeBytes))
            return await ComputeHereAsync(work, [.. shares.SelectMany(share => share)], cancellationToken);

        var count = _kept.Count;
        var answers = await Task.WhenAll(shares.Select(share => AskAsync(share.Key, work, packed, [.. share], cancellationToken)));
        foreach (var (share, answer) in shares.Zip(answers))
        {
            if (answer is null)
            {
                _silos.Remove(share.Key);
                lost.AddRange(share);
            }
            else
            {
                _known[share.Key] = answer.Error is { } error ? throw new TableException(error) : count;
            }
        }
        var results = answers.Select(answer => answer?.Result).OfType<byte[]>()
            .Select(bytes => LearningServices.Packer.FromBytes<Partial>(bytes));
        return await Task.Run(() => results.Aggregate(default(Partial), (all, part) => all?.Merge(part) ?? part), cancellationToken);
    }

    // Null if the silo is lost.
    private async Task<WorkAnswer?> AskAsync(SiloAddress silo, Work work, byte[] packed, int[] units, CancellationToken cancellationToken)
    {
        _used.Add(silo);
        var order = new WorkOrder(_training, ++_orders, packed, units);
        var isKnown = false;
        while (services.Hosts.IsActive(silo)
            && await services.Hosts.AskAsync(silo, RunAsync, Retries, cancellationToken) is { Value: var answer })
        {
            if (answer.State is WorkState.Done or WorkState.Failed)
                return answer;
            if (answer.State == WorkState.OtherVersion)
                return null;
            isKnown = answer.State == WorkState.Running;
            if (answer.State == WorkState.Incomplete)
            {
                order = order with
                {
                    Number = ++_orders,
                    Work = await Task.Run(() => LearningServices.Packer.ToBytes(work, _kept), cancellationToken),
                };
            }
        }
        return null;

        async Task<WorkAnswer> RunAsync(ILearningHost host)
        {
            var first = await host.RunAsync(isKnown ? order with { Work = null } : order, Wait);
            if (first.Length == 0)
                return first;
            var result = await Pieces.ReadAsync(first.Length, offset => host.ReadResultAsync(_training, order.Number, offset));
            return result is null ? new WorkAnswer(WorkState.Unknown) : new WorkAnswer(WorkState.Done, result);
        }
    }
}
