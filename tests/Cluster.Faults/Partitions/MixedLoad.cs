using System.Globalization;
using Cluster.Faults.Locks;
using Cluster.Faults.Registers;
using Cluster.Faults.Transactions;
using Cluster.Registers;
using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Partitions;

/// <summary>Uses registers, locks and transactions concurrently from clients that reach all silos, and checks each history.</summary>
internal sealed class MixedLoad : IAsyncDisposable
{
    /// <summary>The number of keys of each kind: enough to cover all silos, and few enough that each is used often.</summary>
    public const int Keys = 12;

    private static int _banks;

    private readonly FencedResourceServer _resource = new();
    private readonly TemporaryFolder _folder = new();
    private readonly ClusterClient _client;
    private readonly RegisterLoad _registers;
    private readonly BankLoad _bank;
    private readonly LockFaultRun _locks;
    private History _lockHistory = new();

    private MixedLoad(NodeCluster cluster, ClusterClient client, int bank)
    {
        _client = client;
        _registers = new RegisterLoad([client.Registers], $"partition-{bank}", Keys, workers: 6, RegisterDurability.Durable, pause: 100);
        _bank = new BankLoad([client], bank, Keys, workers: 4);
        _locks = new LockFaultRun(cluster, _resource, _folder, Keys, workersPerClient: 6);
        _locks.StartClient(0);
    }

    public enum Kind
    {
        Registers,
        Locks,
        Accounts,
    }

    public static async Task<MixedLoad> StartAsync(NodeCluster cluster)
    {
        var (client, bank) = (await cluster.ConnectAsync(), Interlocked.Increment(ref _banks));
        await BankLoad.OpenAsync(client, bank, Keys);
        return new MixedLoad(cluster, client, bank);
    }

    /// <summary>Waits until every key of these kinds has been used by an operation that began since the given time.</summary>
    public async Task WorksAsync(long since, params Kind[] kinds)
    {
        foreach (var kind in kinds)
        {
            await Eventually.TrueAsync(
                () => kind == Kind.Locks ? _locks.AreAllGrantedSince(since) : FirstUses(kind, since, long.MaxValue).Count == Keys,
                $"all {kind} are used");
        }
    }

    /// <summary>Stops the load and checks the three histories.</summary>
    public async Task CheckAsync(string word)
    {
        _lockHistory = _locks.Stop();
        await Task.WhenAll(_registers.StopAsync(), _bank.StopAsync());
        await Eventually.TrueAsync(async () => (await _client.Transactions.UndecidedAsync(TimeSpan.Zero)).Count == 0, "all is decided");
        await Eventually.TrueAsync(async () => (await _bank.CheckNoticesAsync()).Count == 0, "the notices of all transfers are delivered");
        await _bank.SnapshotAsync(caller: 4, TimeSpan.FromMinutes(1));
        KeptHistory.Save(_registers.ToHistory(), $"{word}-registers");
        KeptHistory.Save(_lockHistory, $"{word}-locks");
        KeptHistory.Save(_bank.History, $"{word}-bank");

        Assert.Null(LinearizabilityChecker.Check(_registers.Events));
        Assert.Empty(LockHistoryChecker.Check(_lockHistory.Entries));
        Assert.Empty(BankHistoryChecker.Check(_bank.History.Entries, Keys, BankLoad.Opening));
    }

    /// <summary>Counts the keys used in a time range. For locks, call <see cref="CheckAsync"/> first.</summary>
    public int Used(Kind kind, long from, long to) => FirstUses(kind, from, to).Count;

    /// <summary>For each kind, the time until the next successful operation, regardless of when it began.</summary>
    public string DescribeFirstSuccess(long from) =>
        Describe(kind => Seconds(Uses(kind).Where(use => use.End >= from).Min(use => use.End) - from));

    /// <summary>For each kind, the time until all keys had been used. This includes the time to draw every key at random.</summary>
    public string DescribeFirstUses(long from) => Describe(kind => Seconds(FirstUses(kind, from, long.MaxValue).Max() - from));

    /// <summary>For each kind, the number of keys used in the second half of a time range, and their longest gap between uses.</summary>
    public string DescribeGaps(long from, long to) => Describe(kind =>
    {
        var gaps = Uses(kind).Where(use => use.Start >= from && use.End <= to)
            .GroupBy(use => use.Key, (_, uses) => uses.Select(use => use.End).Append(from).Order().ToList())
            .Where(ends => ends[^1] > (from + to) / 2)
            .Select(ends => ends.Zip(ends.Skip(1), (one, next) => next - one).Max())
            .ToList();
        return gaps.Count == 0 ? "none" : $"{gaps.Count} of {Keys}, longest gap {Seconds(gaps.Max())}";
    });

    public static string Seconds(long nanoseconds) => string.Create(CultureInfo.InvariantCulture, $"{nanoseconds / 1e9:0.0} s");

    public override string ToString() =>
        $"{_registers.Answered} operations on registers ({_registers.Failed} failed), {_locks.Grants()} grants, {_bank.Summary}";

    public async ValueTask DisposeAsync()
    {
        _locks.Dispose();
        await _registers.DisposeAsync();
        await _bank.DisposeAsync();
        _resource.Dispose();
        _folder.Dispose();
    }

    private static string Describe(Func<Kind, string> figure) =>
        string.Join("; ", Enum.GetValues<Kind>().Select(kind => $"{kind} {figure(kind)}"));

    /// <summary>Enumerates by index, because workers append to the history concurrently.</summary>
    private IEnumerable<HistoryEntry> Transactions() =>
        Enumerable.Range(0, _bank.History.Entries.Count).Select(index => _bank.History.Entries[index]).OfType<HistoryEntry>();

    private List<long> FirstUses(Kind kind, long from, long to) =>
        [.. Uses(kind).Where(use => use.Start >= from && use.End <= to).GroupBy(use => use.Key, (_, uses) => uses.Min(use => use.End))];

    private IEnumerable<(string Key, long Start, long End)> Uses(Kind kind) => kind switch
    {
        Kind.Registers => _registers.Events.Where(use => use.End is not null).Select(use => (use.Register, use.Start, use.End!.Value)),
        Kind.Locks => _lockHistory.Entries.Where(use => use is { Op: "acquire", Ok: Outcome.Ok })
            .Select(use => (use.Key!, use.StartNs, use.EndNs)),
        _ => Transactions().Where(use => use.Ok == Outcome.Ok)
            .SelectMany(use => use.Ops!.Where(step => step.Kind == "add").Select(step => (step.Key, use.StartNs, use.EndNs))),
    };
}
