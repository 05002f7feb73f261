using System.Diagnostics;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.Silo.Data.Messages;
using Cluster.Sql;
using Cluster.TestKit.Silos;
using Npgsql;

namespace Cluster.Benchmarks.Streams;

/// <summary>
/// Streams over PostgreSQL on one silo: a copy beside logical replication, and a large copy and a joined sum under a steady load.
/// </summary>
internal sealed class Mirror(NpgsqlDataSource shop, ClusterClient cluster, string tables, CancellationToken cancellationToken)
{
    private const string Orders = "CREATE TABLE orders (id bigint PRIMARY KEY, customer_id int, amount numeric(9, 2), note text)";
    private const string Digest = "SELECT concat(count(*), ' ', sum(amount * (id % 1000))) FROM ";
    private const string Source = "follow_postgres('shop', 'orders')";

    public static async Task RunAsync(string name, int runs, CancellationToken cancellationToken)
    {
        await using var source = await StartAsync("wal_level=logical");
        await using var target = await StartAsync("wal_retrieve_retry_interval=20ms");
        var connection = $"{source.ConnectionString};Database=postgres;Command Timeout=0";
        await using var shop = NpgsqlDataSource.Create(connection);
        await using var replica = NpgsqlDataSource.Create($"{target.ConnectionString};Database=postgres");
        await using var silos = await SiloProcesses.StartAsync(
            NodeAssembly.Path, 1, cancellationToken, new Dictionary<string, string> { ["ConnectionStrings__shop"] = connection });
        var tables = Path.Combine(silos.Folder, "files", "tables");
        var benchmark = new Mirror(shop, await silos.ConnectAsync(cancellationToken), tables, cancellationToken);
        if (name == "mirror")
            await benchmark.CompareAsync(replica, new(connection), runs);

        if (name == "mirror-writes")
            await benchmark.MeasureWritesAsync(seconds: 24 * runs);

        foreach (var rows in name == "mirror-view" ? [100_000, 1_000_000] : Array.Empty<int>())
            await benchmark.MeasureViewAsync(rows, seconds: 15 * runs, silos.Silos[0].Id);

        static async Task<PostgresServer> StartAsync(string setting) =>
            await PostgresServer.TryStartAsync(setting, "shared_buffers=512MB", "max_wal_size=4GB")
                ?? throw new InvalidOperationException(PostgresServer.WhyNot);
    }

    /// <summary>Each contender catches up with the same backlog, while the others are stopped.</summary>
    private async Task CompareAsync(NpgsqlDataSource replica, NpgsqlConnectionStringBuilder source, int runs)
    {
        const int Rows = 1_000_000, Transactions = 50_000, Changes = 10 * Transactions;
        await LoadAsync(Rows);
        await QueryAsync(shop, "CREATE PUBLICATION peer FOR TABLE orders");
        await QueryAsync(replica, Orders);
        await QueryAsync(replica, "CREATE SUBSCRIPTION peer CONNECTION "
            + $"'host={source.Host} port={source.Port} user={source.Username} dbname=postgres password={source.Password}' "
            + "PUBLICATION peer");
        await ExecuteAsync($"CREATE STREAM marked_copy WITH (deletion_vectors = true) MIRROR {Source} AS marked");
        await ExecuteAsync($"CREATE STREAM rewritten_copy MIRROR {Source} AS rewritten");
        var (results, last) = (new List<(int Run, string Table, double Seconds, double Processor, double Bytes)>(), Rows);
        using var written = new WrittenFiles(tables);

        // The first round takes the snapshots, and the second warms up.
        for (var run = 0; run < runs + 2; run++)
        {
            await QueryAsync(shop, $"""
                DO $$ BEGIN FOR i IN {last}..{last + (run == 0 ? 0 : Transactions - 1)} LOOP
                    SET LOCAL synchronous_commit = off;
                    UPDATE orders SET amount = amount + 1
                    WHERE id = ANY (ARRAY(SELECT (i * 7919::bigint + j * 199999) % {Rows} FROM generate_series(1, 5) j));
                    INSERT INTO orders SELECT 4 * i + j, j, 1, md5(i::text) FROM generate_series(0, 3) j;
                    DELETE FROM orders WHERE id = 4 * (i - 1);
                    COMMIT;
                END LOOP; END $$
                """);
            last += run == 0 ? 1 : Transactions;
            await CatchUpAsync(
                run, "orders", sql => QueryAsync(replica, sql), sql => QueryAsync(replica, $"ALTER SUBSCRIPTION peer {sql}"), "ENABLE",
                "DISABLE");
            foreach (var copy in (string[])["marked", "rewritten"])
                await CatchUpAsync(run, copy, QueryCopyAsync, sql => ExecuteAsync($"ALTER STREAM {copy}_copy {sql}"), "START", "STOP");
        }

        var names = new[] { ("marked", "Cluster"), ("rewritten", "Cluster without vectors"), ("orders", "logical replication") };
        foreach (var (table, name) in names)
        {
            var own = results.FindAll(result => result.Run >= 2 && result.Table == table);
            Figures.Add($"{Changes:N0} changes", name,
                ("rate", "/s", own.Select(run => Changes / run.Seconds)),
                ("processor", "s", own.Select(run => run.Processor)),
                ("written", "MB", table == "orders" ? [] : own.Select(run => run.Bytes / 1e6)));
        }

        async Task CatchUpAsync(
            int run, string table, Func<string, Task<string>> query, Func<string, Task> alter, string start, string stop)
        {
            var expected = await QueryAsync(shop, $"{Digest}orders");
            var (bytes, processor, began) = (written.Bytes, ProcessorTime.OfFamily(), Stopwatch.GetTimestamp());
            await alter(start);
            while (await query($"SELECT concat(count(*)) FROM {table} WHERE id = {(4 * last) - 1}") == "0")
                await Task.Delay(100, cancellationToken);

            var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
            results.Add((run, table, seconds, (ProcessorTime.OfFamily() - processor)?.TotalSeconds ?? 0, written.Bytes - bytes));
            await alter(stop);
            if (await query(Digest + table) != expected)
                throw new InvalidOperationException("A copy differs from its source.");
        }
    }

    /// <summary>A hundred transactions a second each change ten random rows. A row has its size in the snapshot's files.</summary>
    private async Task MeasureWritesAsync(int seconds)
    {
        const int Rows = 10_000_000;
        await LoadAsync(Rows);
        await ExecuteAsync($"CREATE STREAM copies WITH (deletion_vectors = true) MIRROR {Source}");
        await WaitUntilEqualAsync();
        var folder = new DirectoryInfo(Path.Combine(tables, "orders"));
        var rowBytes = (double)folder.GetFiles("*.parquet").Sum(file => file.Length) / Rows;

        // A file is rewritten when a fifth of its rows are deleted. With a tenth, its vector already has its greatest size.
        await QueryAsync(shop, "UPDATE orders SET amount = amount + 1 WHERE hashint8(id) % 10 = 0");
        await WaitUntilEqualAsync();
        using var written = new WrittenFiles(tables);
        var (commits, start) = (CountCommits(), Stopwatch.GetTimestamp());
        for (var i = 0; i < 100 * seconds; i++)
        {
            await Task.Delay(Math.Max(0, (10 * i) - (int)Stopwatch.GetElapsedTime(start).TotalMilliseconds), cancellationToken);
            var ids = string.Join(", ", Enumerable.Range(0, 10).Select(_ => Random.Shared.Next(Rows)));
            await QueryAsync(shop, $"SET synchronous_commit = off; UPDATE orders SET amount = amount + 1 WHERE id IN ({ids})");
        }

        var (elapsed, changed) = (Stopwatch.GetElapsedTime(start).TotalSeconds, 1000 * seconds * rowBytes);
        await WaitUntilEqualAsync();
        Figures.Add($"{Rows:N0} rows", "Cluster",
            ("changed", "MB", [changed / 1e6]),
            ("written", "MB", [written.Bytes / 1e6]),
            ("factor", "", [written.Bytes / changed]),
            ("commit interval", "s", [elapsed / (CountCommits() - commits)]),
            ("rate", "/s", [1000 * seconds / elapsed]));

        int CountCommits() => folder.GetFiles("*.json", SearchOption.AllDirectories).Length;

        async Task WaitUntilEqualAsync()
        {
            for (var expected = await QueryAsync(shop, $"{Digest}orders"); await QueryCopyAsync($"{Digest}orders") != expected;)
                await Task.Delay(2000, cancellationToken);
        }
    }

    /// <summary>A hundred transactions a second each add 1 to ten orders, so the view's total shows how many it has.</summary>
    private async Task MeasureViewAsync(int rows, int seconds, int silo)
    {
        await LoadAsync(rows);
        PeakMemory.Begin();
        var began = Stopwatch.GetTimestamp();
        await using var stream = await ContinuousSql.CreateAsync(cluster, """
            AS SELECT city, sum(amount)::BIGINT AS total
            FROM follow_postgres('shop', 'orders') o JOIN follow_postgres('shop', 'customers') c ON c.id = o.customer_id GROUP BY city
            """, cancellationToken);
        var loaded = await stream.WaitAsync(status => status is { Progress: null, Events: > 0 });
        var snapshot = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await stream.WaitAsync(status => status.Epoch > loaded.Epoch + 1);

        var (commits, delays, epochs) = (new long[100 * seconds], new List<double>(), new Dictionary<long, double>());
        var writing = WriteAsync();
        for (; delays.Count < commits.Length && !writing.IsFaulted; await Task.Delay(25, cancellationToken))
        {
            var shown = (await cluster.Streams.ReadViewAsync<City>("counts", cancellationToken)).Sum(city => city.Total) / 10;
            while (delays.Count < shown)
                delays.Add(Stopwatch.GetElapsedTime(commits[delays.Count]).TotalSeconds);

            var status = await stream.WaitAsync(_ => true);
            epochs[status.Epoch] = status.EpochTime.TotalSeconds;
        }

        await writing;
        delays.Sort();
        Figures.Add($"a joined sum of {rows:N0} orders", "Cluster",
            ("p50", "ms", [1000 * Statistics.Median(delays)]),
            ("p99", "ms", [1000 * delays[delays.Count * 99 / 100]]),
            ("snapshot", "s", [snapshot]),
            ("epoch", "s", [Statistics.Median(epochs.Values)]),
            ("memory", "MB", [PeakMemory.Total([silo]) / 1e6]),
            ("rate", "/s", [10 * (commits.Length - 1) / Stopwatch.GetElapsedTime(commits[0], commits[^1]).TotalSeconds]));

        async Task WriteAsync()
        {
            for (var (i, start) = (0, Stopwatch.GetTimestamp()); i < commits.Length; i++)
            {
                await Task.Delay(Math.Max(0, (10 * i) - (int)Stopwatch.GetElapsedTime(start).TotalMilliseconds), cancellationToken);
                var first = Random.Shared.Next(rows - 10);
                commits[i] = Stopwatch.GetTimestamp();
                await QueryAsync(shop, $"UPDATE orders SET amount = amount + 1 WHERE id BETWEEN {first} AND {first + 9}");
            }
        }
    }

    private Task<string> LoadAsync(int rows) => QueryAsync(shop, $"""
        DROP TABLE IF EXISTS orders, customers; {Orders}; CREATE TABLE customers (id int PRIMARY KEY, city text);
        INSERT INTO customers SELECT i, 'city ' || i % 100 FROM generate_series(0, {(rows / 10) - 1}) i;
        INSERT INTO orders SELECT i, i % {rows / 10}, 0, md5(i::text) FROM generate_series(0, {rows - 1}) i;
        ANALYZE
        """);

    private Task<SqlStatementResult> ExecuteAsync(string statement) =>
        cluster.Sql.ExecuteAsync(SqlQuery.FromText(statement), cancellationToken);

    /// <summary>Also reads a copy during its snapshot.</summary>
    private async Task<string> QueryCopyAsync(string sql) => (await cluster.Sql.QueryAsync<string>(
        SqlQuery.FromText(sql.Replace("FROM ", "FROM stale.", StringComparison.Ordinal)), cancellationToken))[0];

    private async Task<string> QueryAsync(NpgsqlDataSource database, string sql)
    {
        await using var command = database.CreateCommand(sql);
        return $"{await command.ExecuteScalarAsync(cancellationToken)}";
    }

    private sealed record City(long Total);
}
