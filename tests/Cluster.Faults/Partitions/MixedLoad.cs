using System.Globalization;
using Cluster.Faults.Locks;
using Cluster.Faults.Registers;
using Cluster.Faults.Transactions;
using Cluster.Registers;
using Cluster.TestKit.Histories;
using Cluster.TestKit.Silos;

namespace Cluster.Faults.Partitions;

/// <summary>Registers, locks and transactions at once, by clients that reach all silos, each with a history that is checked.</summary>
internal sealed class MixedLoad : IAsyncDisposable
{
    /// <summary>So many registers, locks and accounts: enough to lie on all silos, and few enough that each is used often.</summary>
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

    /// <summary>Waits until each key of these kinds was used by an operation that began after a moment.</summary>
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
        await Eventually.TrueAsync(async () => (await _bank.CheckNoticesAsync()).Count == 0, "the notices of all transfers are pinned up");
        await _bank.SnapshotAsync(caller: 4, TimeSpan.FromMinutes(1));
        KeptHistory.Save(_registers.ToHistory(), $"{word}-registers");
        KeptHistory.Save(_lockHistory, $"{word}-locks");
        KeptHistory.Save(_bank.History, $"{word}-bank");

        Assert.Null(LinearizabilityChecker.Check(_registers.Events));
        Assert.Empty(LockHistoryChecker.Check(_lockHistory.Entries));
        Assert.Empty(BankHistoryChecker.Check(_bank.History.Entries, Keys, BankLoad.Opening));
    }

    /// <summary>How many keys were used between two moments. Locks are known after <see cref="CheckAsync"/>.</summary>
    public int Used(Kind kind, long from, long to) => FirstUses(kind, from, to).Count;

    /// <summary>For each kind, how long after a moment an operation succeeded, whenever that one began.</summary>
    public string DescribeFirstSuccess(long from) =>
        Describe(kind => Seconds(Uses(kind).Where(use => use.End >= from).Min(use => use.End) - from));

    /// <summary>For each kind, how long after a moment all keys had been used. Keys are drawn at random, which takes time too.</summary>
    public string DescribeFirstUses(long from) => Describe(kind => Seconds(FirstUses(kind, from, long.MaxValue).Max() - from));

    /// <summary>For each kind, how many keys were used late in a span, and the longest that one of them went unused.</summary>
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

    /// <summary>By index, since the history grows meanwhile.</summary>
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
