using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Bank;
using Cluster.TestKit.Histories;
using Cluster.Transactions;
using Npgsql;

namespace Cluster.Faults.Transactions;

/// <summary>
/// A bank workload: transfers, list-append transactions, and an auditor that reads all accounts. The history records the steps and outcome
/// of each transaction. If a database is given, it holds the last accounts.
/// </summary>
internal sealed class BankLoad : IAsyncDisposable
{
    public const long Opening = 100;
    private const int Lists = 16;
    private const int NoticeOneIn = 4;

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, int> _counts = new();
    private readonly IReadOnlyList<ClusterClient> _clients;
    private readonly int _bank;
    private readonly int _accounts;
    private readonly BankLedger? _ledger;
    private readonly int _inLedger;
    private readonly ConcurrentDictionary<string, Outcome> _notices = new(StringComparer.Ordinal);
    private readonly Task[] _workers;
    private int _elements;
    private long _longest;

    /// <param name="clients">The clients, assigned to workers round-robin.</param>
    /// <param name="bank">The bank's number. Banks share no accounts, lists or notice boards.</param>
    /// <param name="accounts">The number of accounts.</param>
    /// <param name="workers">The number of workers.</param>
    /// <param name="ledger">The database, if any.</param>
    /// <param name="inLedger">How many of the last accounts are in the database.</param>
    public BankLoad(IReadOnlyList<ClusterClient> clients, int bank, int accounts, int workers, BankLedger? ledger = null, int inLedger = 0)
    {
        _bank = bank;
        (_clients, _accounts, _ledger, _inLedger) = (clients, accounts, ledger, inLedger);
        _workers =
            [.. Enumerable.Range(0, workers).Select(worker => Task.Run(() => WorkAsync(worker))), Task.Run(() => AuditAsync(workers))];
    }

    public History History { get; } = new();

    public string Summary =>
        string.Join(", ", _counts.OrderBy(count => count.Key, StringComparer.Ordinal).Select(count => $"{count.Value} {count.Key}"));

    public int Count(string what) => _counts.GetValueOrDefault(what);

    /// <summary>Returns and resets the maximum latency of transfers and list transactions.</summary>
    public TimeSpan TakeLongest() => new(Interlocked.Exchange(ref _longest, 0));

    public static async Task OpenAsync(ClusterClient client, int bank, int accounts)
    {
        foreach (var chunk in Enumerable.Range(0, accounts).Chunk(50))
        {
            await client.Transactions.RunAsync(
                _ => Task.WhenAll(chunk.Select(account => Account(client, bank, account).AddAsync(Opening))),
                new TransactionOptions { Timeout = TimeSpan.FromMinutes(1) });
        }
    }

    /// <summary>
    /// Lists committed transfers without a notice, and notices of transfers that did not commit. The list should be empty once all notices
    /// are delivered.
    /// </summary>
    public async Task<IReadOnlyList<string>> CheckNoticesAsync()
    {
        var pinned = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var board in Enumerable.Range(_bank * Notice.Boards, Notice.Boards))
        {
            foreach (var (notice, times) in (await _clients[0].Registers.Get<SortedDictionary<string, int>>(Notice.NameOf(board))
                .ReadAsync())
                .Value
                ?? [])
            {
                pinned.Add(notice, times);
            }
        }

        _counts["notices pinned"] = pinned.Count;
        _counts["notices handed over again"] = pinned.Values.Sum() - pinned.Count;
        return
        [
            .. _notices.Where(notice => notice.Value == Outcome.Ok && !pinned.ContainsKey(notice.Key))
                .Select(notice => $"{notice.Key} committed and its notice is missing."),
            .. pinned.Keys.Where(notice => !_notices.TryGetValue(notice, out var outcome) || outcome == Outcome.Failed)
                .Select(notice => $"{notice} did not commit and has a notice."),
        ];
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_workers);
    }

    /// <summary>Records a consistent snapshot of all accounts.</summary>
    public async Task SnapshotAsync(int caller, TimeSpan timeout)
    {
        var (client, start, options) = (_clients[0], Now(), new TransactionOptions { Timeout = timeout });
        Task<long[]> GrainsAsync() =>
            Task.WhenAll(Enumerable.Range(0, _accounts - _inLedger).Select(account => Account(client, account).BalanceAsync()));
        var steps = _ledger is null
            ? await client.Transactions.ReadAsync(async _ => Steps(await GrainsAsync(), []), options)
            : await client.Transactions.RunAsync(
                async transaction => Steps(await GrainsAsync(), await _ledger.ReadAsync(transaction)), options);
        Record(caller, start, Outcome.Ok, steps);

        static List<TransactionStep> Steps(long[] grains, Dictionary<int, long> rows) =>
            [.. grains.Select((balance, account) => Step("r", account, balance)), .. rows.Select(row => Step("r", row.Key, row.Value))];
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private static IBankAccount Account(ClusterClient client, int bank, int account) =>
        client.Grains.GetGrain<IBankAccount>($"bank-{bank}/account/{account}");

    private IBankAccount Account(ClusterClient client, int account) => Account(client, _bank, account);

    private IBankAccount List(ClusterClient client, int list) => client.Grains.GetGrain<IBankAccount>($"bank-{_bank}/list/{list}");

    private static TransactionStep Step(string kind, int account, long value) => new(kind, $"account/{account}", value);

    private static long Now() => (long)(Stopwatch.GetTimestamp() * (1e9 / Stopwatch.Frequency));

    private void Record(int caller, long start, Outcome outcome, IReadOnlyList<TransactionStep> steps) =>
        History.Add(new HistoryEntry { Client = caller, Op = "txn", Ops = steps, StartNs = start, EndNs = Now(), Ok = outcome });

    private async Task WorkAsync(int worker)
    {
        var (random, client) = (new Random(worker), _clients[worker % _clients.Count]);
        while (!_stop.IsCancellationRequested)
        {
            var began = Stopwatch.GetTimestamp();
            if (random.Next(2) == 0)
                await TransferAsync(worker, client, random);
            else
                await AppendAsync(worker, client, random);
            var took = Stopwatch.GetElapsedTime(began).Ticks;
            for (var longest = Volatile.Read(ref _longest); took > longest; longest = Volatile.Read(ref _longest))
                Interlocked.CompareExchange(ref _longest, took, longest);

            // Leave most of the CPU to the silos. The test depends on the kills, not on throughput.
            await Task.Delay(random.Next(40));
        }
    }

    private async Task TransferAsync(int worker, ClusterClient client, Random random)
    {
        var (from, to, amount) = (random.Next(_accounts), random.Next(_accounts), random.Next(1, 30));
        if (from == to)
            return;

        // Update database accounts last and in order: no deadlock detector sees both PostgreSQL's row locks and grain locks.
        TransactionStep[] steps = [Step("add", from, -amount), Step("add", to, amount)];
        (int Account, long Amount)[] parts = from < to ? [(from, -amount), (to, amount)] : [(to, amount), (from, -amount)];
        var notice = random.Next(NoticeOneIn) == 0 ? $"transfer {worker}-{_notices.Count}-{Interlocked.Increment(ref _elements)}" : null;
        var outcome = await RunAsync("transfers", worker, steps, () => client.Transactions.RunAsync(async transaction =>
        {
            if (notice is not null)
                transaction.Send(new Notice { Board = (_bank * Notice.Boards) + (from % Notice.Boards) }, notice);
            foreach (var (account, change) in parts)
            {
                await (account < _accounts - _inLedger
                    ? Account(client, account).AddAsync(change)
                    : _ledger!.AddAsync(transaction, account, change));
            }
        }));
        if (notice is not null)
            _notices[notice] = outcome;
    }

    private async Task AppendAsync(int worker, ClusterClient client, Random random)
    {
        var plan = Enumerable.Range(0, 1 + random.Next(3)).Select(_ => (List: random.Next(Lists), Appends: random.Next(2) == 0))
            .DistinctBy(step => step.List).ToArray();
        var steps = new List<TransactionStep>();
        await RunAsync("list transactions", worker, steps, () => client.Transactions.RunAsync(async _ =>
        {
            // On a retry, the previous attempt had no effect. Its elements are not reused.
            steps.Clear();
            foreach (var (list, appends) in plan)
            {
                if (appends)
                {
                    var element = Interlocked.Increment(ref _elements);
                    steps.Add(new TransactionStep("append", $"list/{list}", element));
                    await List(client, list).AppendAsync(element);
                }
                else
                {
                    steps.Add(new TransactionStep("r", $"list/{list}", null, await List(client, list).ListAsync()));
                }
            }
        }));
    }

    private async Task<Outcome> RunAsync(string what, int worker, IReadOnlyList<TransactionStep> steps, Func<Task> run)
    {
        var start = Now();
        try
        {
            await run();
            Record(worker, start, Outcome.Ok, steps);
            Count(what, 1);
            return Outcome.Ok;
        }
        catch (Exception refused)
            when (refused is InvalidOperationException or PostgresException { SqlState: PostgresErrorCodes.CheckViolation })
        {
            Record(worker, start, Outcome.Failed, steps);
            Count($"{what} without funds", 1);
            return Outcome.Failed;
        }
        catch (NpgsqlException)
        {
            // The database is unreachable, so the transaction body failed and nothing took effect.
            Record(worker, start, Outcome.Failed, steps);
            Count($"{what} without a database", 1);
            return Outcome.Failed;
        }
        catch (TransactionAbortedException)
        {
            Record(worker, start, Outcome.Failed, steps);
            Count($"{what} aborted", 1);
            return Outcome.Failed;
        }
        catch (TransactionInDoubtException)
        {
            Record(worker, start, Outcome.Unknown, steps);
            Count($"{what} unknown", 1);
            return Outcome.Unknown;
        }
    }

    private async Task AuditAsync(int caller)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await SnapshotAsync(caller, TimeSpan.FromSeconds(20));
                Count("audits", 1);
            }
            catch (Exception failure) when (failure is TransactionAbortedException or NpgsqlException)
            {
                Count("audits aborted", 1);
            }

            // With a database, an audit locks all accounts and blocks every transfer.
            await Task.Delay(_ledger is null ? 500 : 3000);
        }
    }

    private void Count(string what, int more) => _counts.AddOrUpdate(what, more, (_, count) => count + more);
}
