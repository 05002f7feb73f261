using Cluster.Formats;
using Cluster.Learning.Training;
using Cluster.Silo;
using Cluster.Silo.Compute;

namespace Cluster.Learning.Running;

/// <summary>
/// The silos that work on one training. Each keeps its units across rounds, because it has their blocks in memory. If a silo dies, the
/// others take over its units and redo its share of the current round.
/// </summary>
internal sealed class TrainingWorkers(LearningServices services) : IAsyncDisposable
{
    /// <summary>Larger work runs on the driver's silo instead of being sent.</summary>
    private const int MaxBytes = 64 << 20;

    /// <summary>How often all silos may be lost before the training fails.</summary>
    private const int MaxGatherings = 3;

    /// <summary>After relays have missed a healthy silo this often, the driver calls every silo itself.</summary>
    private const int MaxRelayFailures = 3;

    private static readonly Task<Partial?> Nothing = Task.FromResult<Partial?>(null);

    /// <summary>A live silo that does not respond for this long is dropped from the training.</summary>
    private static readonly CallRetries Retries = new() { Within = TimeSpan.FromSeconds(30) };

    private readonly Guid _training = Guid.NewGuid();
    private TrainingMemory? _here;
    private readonly List<SiloAddress> _silos = [.. services.Hosts.Active];
    private readonly HashSet<SiloAddress> _used = [];
    private readonly Dictionary<(int Units, int Silos), Dictionary<int, SiloAddress>> _owners = [];
    private readonly int _maxSilos = Math.Max(1, services.Hosts.Active.Count);
    private readonly KeptNumbers _kept = new();
    private readonly Dictionary<SiloAddress, int> _known = [];
    private int _orders;
    private int _gathered;
    private int _relayFailures;

    /// <inheritdoc cref="WorkOrder.Code"/>
    public CodeWork? Code { get; set; }

    /// <summary>The state of the work that runs directly on the driver's silo.</summary>
    public TrainingMemory Here => _here ??= new TrainingMemory(Guid.NewGuid(), services);

    /// <summary>Runs units of work and merges their results. Returns null if they produce none.</summary>
    /// <param name="work">The work.</param>
    /// <param name="numbers">The numbers of the units to do, ascending.</param>
    /// <param name="units">How many units the work has in all.</param>
    /// <param name="isDirect">Whether the driver's silo does its share in <see cref="Here"/>, copying neither work nor result.</param>
    /// <param name="cancellationToken">Stops the work.</param>
    /// <exception cref="TableException">A unit failed.</exception>
    public async Task<Partial?> ComputeAsync(
        Work work, IReadOnlyList<int> numbers, int units, bool isDirect, CancellationToken cancellationToken)
    {
        // Packing and merging must not block a grain.
        if (TaskScheduler.Current != TaskScheduler.Default)
            return await Task.Run(() => ComputeAsync(work, numbers, units, isDirect, cancellationToken), cancellationToken);

        Partial? merged = null;
        var (attempts, silos) = (0, _silos.Count);
        for (List<int> open = [.. numbers]; open.Count > 0; attempts++)
        {
            // Only the driver decides that a silo is lost, so it calls the silos that a relay has missed.
            var isRelayed = work.IsRelayed && attempts == 0 && _relayFailures < MaxRelayFailures;
            var shares = Share(open, units, services.SilosFor(work.Size, Math.Min(units, _maxSilos)));
            var gathered = await SendAsync(work, shares, isDirect, isRelayed, cancellationToken);
            (merged, open) = (WorkTree.Merge(merged, gathered.Result), [.. gathered.Undone.Order()]);
        }
        if (work.IsRelayed && attempts > 1 && _silos.Count == silos)
            _relayFailures++;
        return merged;
    }

    /// <inheritdoc cref="ComputeAsync(Work, IReadOnlyList{int}, int, bool, CancellationToken)"/>
    public Task<Partial?> ComputeAsync(Work work, IReadOnlyList<int> numbers, int units, CancellationToken cancellationToken) =>
        ComputeAsync(work, numbers, units, isDirect: false, cancellationToken);

    /// <summary>Runs units of work on the driver's silo, without sending a message.</summary>
    public Task<Partial?> ComputeHereAsync(Work work, IReadOnlyList<int> numbers, CancellationToken cancellationToken) =>
        services.ComputeAsync(work, numbers, Here, cancellationToken);

    /// <summary>Asks the silos to release the training. A silo that misses the call does so after a few minutes.</summary>
    public async ValueTask DisposeAsync()
    {
        _here?.Dispose();
        await Task.WhenAll(_used.Where(services.Hosts.IsActive).Select(silo => services.Hosts.At(silo).CloseAsync(_training)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // Adjacent units go to the same silo. A lost silo's units go to the least loaded silos.
    private List<WorkShare> Share(List<int> open, int units, int wanted)
    {
        if (_silos.Count == 0 && _gathered++ < MaxGatherings)
            _silos.AddRange(services.Hosts.Active);
        if (_silos.Count == 0)
            throw new TableException("No silo is left to run the training. Run it again when the cluster is healthy.");
        if (!_owners.TryGetValue((units, wanted), out var owners))
            _owners.Add((units, wanted), owners = []);

        // The driver's silo and those after it. Sorted, so that all trainings on a large table find its blocks on the same silos.
        SiloAddress[] silos = [.. _silos.Skip(_silos.IndexOf(services.Here)).Union(_silos).Take(wanted).Order()];
        var isFirst = !owners.ContainsKey(open[0]);
        foreach (var unit in open)
        {
            if (owners.TryGetValue(unit, out var owner) && _silos.Contains(owner))
                continue;
            owners[unit] = isFirst ? silos[(long)unit * silos.Length / units] : silos.MinBy(silo => owners.Values.Count(silo.Equals))!;
        }
        return [.. open.GroupBy(unit => owners[unit], (silo, own) => new WorkShare(silo, [.. own]))];
    }

    private async Task<GatheredWork> SendAsync(
        Work work, List<WorkShare> shares, bool isDirect, bool isRelayed, CancellationToken cancellationToken)
    {
        var own = shares.Find(share => isDirect && share.Silo.Equals(services.Here));
        WorkShare[] others = [.. shares.Where(share => share != own)];
        var packed = others.Length == 0
            ? null
            : LearningServices.Packer.ToBytes(work, _kept, others.Min(share => _known.GetValueOrDefault(share.Silo)));
        if (packed is null || packed.Length > Math.Min(MaxBytes, services.Messages.WholeBytes))
            return new(await ComputeHereAsync(work, [.. shares.SelectMany(share => share.Units)], cancellationToken), [], []);

        _used.UnionWith(others.Select(share => share.Silo));
        var gathered = await new WorkTree(services.Hosts, Retries, cancellationToken).GatherAsync(
            new WorkOrder(_training, ++_orders, packed, []) { Others = others, Code = Code },
            own is null ? Nothing : ComputeHereAsync(work, own.Units, cancellationToken),
            isRelayed);
        _silos.RemoveAll(gathered.Lost.Contains);

        // A silo whose units are undone may lack the objects of earlier orders.
        foreach (var share in others)
            _known[share.Silo] = gathered.Undone.Contains(share.Units[0]) ? 0 : _kept.Count;
        return gathered;
    }
}
