using System.Text.RegularExpressions;
using Cluster.Registers.Protocol;
using Cluster.Silo.Membership;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Storage;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Manages the configurations of all shards. The first silo by name acts as the master. If two silos do, the map's compare-and-swap admits
/// only one of their writes, so safety does not depend on a single master.
/// </summary>
internal sealed partial class RegisterMaster(
    ReplicaHosts hosts,
    SiloWatch silos,
    IClusterMembershipService membership,
    RegisterMapStorage storage,
    RegisterConfigurations configurations,
    IOptions<ClusterRegistersOptions> options,
    BackgroundClock clock,
    TimeProvider time,
    IFatalErrorHandler fatal,
    ILogger<RegisterMaster> logger) : SiloLoop(fatal)
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>Limits concurrent reconfigurations, because a shard accepts no writes while its members change.</summary>
    private const int MaxConcurrentShards = 16;

    /// <summary>A configuration that is not activated within this time may be replaced.</summary>
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(5);

    /// <summary>How long a problem must last before it is reported. Silos that start together need time to reach each other.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _wake = new(0, 1);
    private readonly Dictionary<string, long> _goneSince = new(StringComparer.Ordinal);
    private readonly Dictionary<int, (long Epoch, long Since)> _inactiveSince = [];
    private readonly SweepPlanner _sweeps = new(options.Value.RemoveAfter, time);
    private (RegisterProblem Problem, long Since)? _waiting;

    /// <summary>Whether this silo wants its replicas taken over.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The names in <see cref="ClusterRegistersOptions.GivenUp"/>.</summary>
    public static string[] GivenUp(ClusterRegistersOptions options) =>
        options.GivenUp?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Asks the master to check the configurations now.</summary>
    public Task WakeFirstAsync()
    {
        Wake();
        return hosts.Names is [var first, ..] ? NotifyAsync(first, host => host.WakeAsync()) : Task.CompletedTask;
    }

    /// <summary>Triggers a check of the map, and makes this silo poll faster for a while.</summary>
    public void Wake()
    {
        clock.Alert();
        lock (_wake)
        {
            if (_wake.CurrentCount == 0)
                _wake.Release();
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _wake.Dispose();
    }

    protected override async Task RunAsync(CancellationToken stopping)
    {
        void WakeUp(SiloChange change) => Wake();
        silos.Changed += WakeUp;
        clock.Alerted += Wake;
        try
        {
            while (true)
            {
                var isBusy = await PollAsync();
                await _wake.WaitAsync(isBusy ? BusyInterval : clock.IntervalOf(Schedule.RegisterMap), stopping);
            }
        }
        finally
        {
            silos.Changed -= WakeUp;
            clock.Alerted -= Wake;
        }
    }

    private async Task<bool> PollAsync()
    {
        try
        {
            // The member list is unreliable until it includes this silo.
            var names = hosts.Names;
            if (!names.Contains(hosts.Local))
                return true;
            if (names[0] != hosts.Local)
            {
                configurations.Refresh();
                return false;
            }

            return await ReconcileAsync(names);
        }
        catch (InconsistentStateException)
        {
            // Another silo is also acting as the master.
            return true;
        }
        catch (Exception failure)
        {
            logger.Throttled().MasterFailed(failure);
            clock.Alert();
            return false;
        }
    }

    private async Task<bool> ReconcileAsync(IList<string> names)
    {
        // Query the silos first. Their maps were stored earlier, so the record read next is at least as new, unless the store lost data.
        var present = await DescribeAsync(names);
        var (map, eTag) = await storage.ReadAsync();
        if (MapSettlement.IsNeeded(map, present))
        {
            present = await DescribeAsync(names);
            var verdict = await SettleAsync(map, present);
            if (verdict.Kind != MapVerdict.Step.Serve)
                return await ApplyVerdictAsync(verdict, map, eTag, present);
            present.RemoveAll(silo => !MapSettlement.IsFor(silo, map!));
        }

        _waiting = null;
        configurations.Take(map!);
        var planner = new RegisterPlanner(options.Value.Replicas, present, FindLongAbsentSilos(map!, names), map!.Zones, map);
        var changes = Changes(map, planner);
        _sweeps.Amend(changes, map, planner, names.Count);
        if (changes.Count > 0 || planner.ChangesRing)
        {
            map = map.With(changes, planner.Zones, planner.Ring);
            await StoreAsync(map, eTag);
            Report(changes.Values.Where(configuration => configuration.SweepBefore is null));
        }

        await JoinAsync(map, planner);
        return changes.Count > 0 || (map.Shards.Any(configuration => !configuration.IsActive) && configurations.Problem is null);
    }

    private async Task<MapVerdict> SettleAsync(RegisterMap? map, IReadOnlyList<ReplicaHostStatus> present)
    {
        var newest = present.Where(silo => silo.Revision > 0).GroupBy(silo => silo.Identity)
            .Select(known => known.MaxBy(silo => silo.Revision)!.Name).ToList();
        var kept = (await Task.WhenAll(newest.Select(name => AskAsync(name, host => host.ReadKeptMapAsync())))).OfType<string>()
            .Select(RegisterMap.Parse).ToList();
        if (kept.Count < newest.Count)
        {
            return MapVerdict.Wait(
                $"One of the silos {string.Join(", ", newest)} does not report which map of registers it has kept.", isLasting: false);
        }
        var givenUp = GivenUp(options.Value);
        return new MapSettlement(map, present, kept, FindMissing(present, givenUp), givenUp).Settle();
    }

    /// <summary>
    /// Silos that may hold registers but have not responded: those in membership, and those whose log is next to a responder's.
    /// </summary>
    private List<string> FindMissing(IReadOnlyList<ReplicaHostStatus> present, string[] givenUp)
    {
        var members = membership.CurrentSnapshot.Members.Values.ToLookup(member => member.Status == SiloStatus.Dead, member => member.Name);

        // Orleans generates a random name for an unnamed silo. After that silo exits, the name never returns.
        var former =
            members[true].Concat(present.SelectMany(silo => silo.Neighbours ?? [])).Where(name => !GeneratedSiloName().IsMatch(name));
        return
        [
            .. members[false].Concat(former).Except(present.Select(silo => silo.Name).Concat(givenUp), StringComparer.Ordinal)
                .Order(StringComparer.Ordinal),
        ];
    }

    private async Task<bool> ApplyVerdictAsync(MapVerdict verdict, RegisterMap? map, string? eTag, List<ReplicaHostStatus> present)
    {
        if (verdict.Kind != MapVerdict.Step.Wait)
            _waiting = null;
        switch (verdict.Kind)
        {
            case MapVerdict.Step.Create:
                return await CreateMapAsync(present, eTag);
            case MapVerdict.Step.Store:
                await StoreAsync(verdict.Map!, eTag);
                if (verdict.Map!.IsDisputed)
                    logger.MapDisputed(string.Join(", ", verdict.Map.Rivals));
                else
                    logger.MapSettled(string.Join(", ", verdict.Map.MemberNames));
                return true;
            default:
                await HoldAsync(verdict.Problem!);
                if (map is { IsDisputed: true })
                {
                    configurations.Take(map);
                    await JoinAsync(map, new RegisterPlanner(
                        options.Value.Replicas, present.FindAll(silo => MapSettlement.IsFor(silo, map)), new HashSet<string>(), map.Zones));
                }

                return false;
        }
    }

    /// <summary>Writes the first record.</summary>
    private async Task<bool> CreateMapAsync(List<ReplicaHostStatus> present, string? eTag)
    {
        var planner = new RegisterPlanner(options.Value.Replicas, present, new HashSet<string>(), new Dictionary<string, string>());
        var members = Enumerable.Range(0, RegisterShards.Count).Select(shard => planner.Plan(shard, [])).ToList();
        if (members.Contains(null))
            return true;
        var map = RegisterMap.Create(members!, planner.Zones, time.GetUtcNow()) with { Ring = planner.Ring };
        await StoreAsync(map, eTag);
        Report(map.Shards);
        await JoinAsync(map, planner);
        return true;
    }

    /// <summary>Notifies all silos why registers cannot be served, once the problem has persisted.</summary>
    private async Task HoldAsync(RegisterProblem problem)
    {
        if (_waiting is not { } waiting || waiting.Problem != problem)
            _waiting = (problem, time.GetTimestamp());
        else if (time.GetElapsedTime(waiting.Since) > ReportAfter)
            await Task.WhenAll(hosts.Names.Select(name => NotifyAsync(name, host => host.HoldAsync(problem.Reason, problem.IsLasting))));
    }

    private Dictionary<int, ReplicaConfiguration> Changes(RegisterMap map, RegisterPlanner planner)
    {
        var changes = new Dictionary<int, ReplicaConfiguration>();
        var changing = map.Shards.Count(configuration => !configuration.IsActive);
        foreach (var shard in planner.ShardsByUrgency(map))
        {
            var configuration = map.Shards[shard];
            if (!configuration.IsActive
                && configuration.Members.Count(member => planner.HasCaughtUp(member, shard, configuration.Epoch)) >= configuration.Quorum)
            {
                changes.Add(shard, configuration.Activate());
            }
            else if (RegisterShards.IsInMemory(shard)
                && planner.IsLost(shard, configuration.IsActive ? configuration.Members : configuration.Sources))
            {
                if (planner.Plan(shard, configuration.Members) is { } newMembers)
                    changes.Add(shard, configuration.RestartEmpty(newMembers));
            }
            else if (configuration.IsActive)
            {
                _inactiveSince.Remove(shard);
                var isItsTurn = changing < MaxConcurrentShards || planner.IsHalted(shard, configuration);
                if (!isItsTurn || !planner.HasQuorum(shard, configuration.Members))
                    continue;
                var members = planner.Plan(shard, configuration.Members);
                if (members is not null || planner.IsOutdated(shard, configuration))
                {
                    changes.Add(shard, configuration.Next(members ?? configuration.Members));
                    changing++;
                }
            }
            else if (IsStuck(shard, configuration) && planner.Plan(shard, configuration.Members) is { } others)
            {
                changes.Add(shard, configuration.Next(others));
            }
        }

        return changes;
    }

    private bool IsStuck(int shard, ReplicaConfiguration configuration)
    {
        if (_inactiveSince.TryGetValue(shard, out var known) && known.Epoch == configuration.Epoch)
            return time.GetElapsedTime(known.Since) > StuckAfter;
        _inactiveSince[shard] = (configuration.Epoch, time.GetTimestamp());
        return false;
    }

    /// <summary>Asks lagging members to catch up. They do not vote until they have.</summary>
    private async Task JoinAsync(RegisterMap map, RegisterPlanner planner)
    {
        var behind = map.Shards
            .SelectMany((configuration, shard) => configuration.Members
                .Where(member => planner.IsBehind(member, shard, configuration.Epoch))
                .Select(member => (member.Name, new ShardConfiguration(shard, configuration))))
            .GroupBy(member => member.Name, member => member.Item2, StringComparer.Ordinal);
        await Task.WhenAll(behind.Select(silo => NotifyAsync(silo.Key, host => host.JoinAsync([.. silo]))));
    }

    private async Task StoreAsync(RegisterMap map, string? eTag)
    {
        await storage.WriteAsync(map, eTag);
        configurations.Take(map);
        var record = map.ToString();
        await Task.WhenAll(
            hosts.Names.Where(name => name != hosts.Local).Select(name => NotifyAsync(name, host => host.AnnounceAsync(record))));
    }

    private async Task<List<ReplicaHostStatus>> DescribeAsync(IList<string> names) =>
        [.. (await Task.WhenAll(names.Select(name => AskAsync(name, host => host.DescribeAsync())))).OfType<ReplicaHostStatus>()];

    private async Task<TAnswer?> AskAsync<TAnswer>(string name, Func<IReplicaHost, Task<TAnswer>> ask)
    {
        TAnswer? answer = default;
        await NotifyAsync(name, async host => answer = await ask(host));
        return answer;
    }

    private async Task NotifyAsync(string name, Func<IReplicaHost, Task> notify)
    {
        try
        {
            if (hosts.Find(name) is { } host)
                await notify(host);
        }
        catch (Exception failure)
        {
            // A later pass retries, or the silo is declared dead.
            logger.NotTold(failure, name);
        }
    }

    private HashSet<string> FindLongAbsentSilos(RegisterMap map, IList<string> names)
    {
        foreach (var name in names)
            _goneSince.Remove(name);
        foreach (var name in map.Shards.SelectMany(configuration => configuration.Members).Select(member => member.Name).Distinct()
            .Except(names))
        {
            _goneSince.TryAdd(name, time.GetTimestamp());
        }
        return _goneSince.Where(gone => time.GetElapsedTime(gone.Value) > options.Value.ReplaceAfter).Select(gone => gone.Key)
            .ToHashSet(StringComparer.Ordinal);
    }

    [GeneratedRegex("^Silo_[0-9a-f]{5}$")]
    internal static partial Regex GeneratedSiloName();

    private void Report(IEnumerable<ReplicaConfiguration> changed)
    {
        foreach (var change in changed.GroupBy(configuration => configuration.IsActive))
        {
            if (change.Key)
            {
                logger.Activated(change.Count());
            }
            else
            {
                logger.Reconfiguring(change.Count(), string.Join(", ", change.SelectMany(configuration => configuration.Members)
                    .Select(member => member.Name).Distinct().Order(StringComparer.Ordinal)));
            }
        }
    }
}
