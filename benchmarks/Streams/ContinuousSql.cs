using Cluster.Benchmarks.Lake;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Cluster.Sql;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Streams;

/// <summary>A grouped count over JSON files as a SQL stream, on one silo.</summary>
internal static class ContinuousSql
{
    /// <summary>A new stream counts a backlog by 10,000 keys. Both engines are given the column types.</summary>
    public static async Task CompareAsync(bool isAlone, int runs, CancellationToken cancellationToken)
    {
        const int Files = 8, Lines = 357_142;
        const string Result = "SELECT page, n, n * n FROM counts ORDER BY n DESC, page LIMIT 100";
        using var folder = new TemporaryFolder();
        var bytes = Enumerable.Range(0, Files).Sum(file => Write(folder.File($"{file}.jsonl"), Lines, $"hash(range, {file}) % 10000"));
        await using var spark = isAlone ? null : new PeerProcess(folder.Path, "Lake/spark.py", heapGigabytes: 1);
        var job = new SparkCommand.Job(
            $"continuous SQL, {bytes / 1e6:F0} MB",
            async (cluster, token) =>
            {
                await using var stream = await CreateAsync(cluster, $"AS {Counts(folder.File("*.jsonl"))}", token);
                await stream.WaitAsync(status => status.Events == Lines * Files);
                return await LakeWork.QueryAsync(cluster, Result, token);
            },
            async (peer, token) =>
            {
                await peer.QueryAsync($"FOLLOW {folder.File("*.jsonl")}", token);
                return LakeWork.Digest(await peer.QueryAsync(Result, token));
            });
        await SparkCommand.RunAsync(job, spark, runs, cancellationToken);
    }

    /// <summary>Preloads all keys. Each epoch then adds a file of random keys, and sends the changes of the top 10 to a sink.</summary>
    public static async Task MeasureEpochsAsync(int keys, int epochs, CancellationToken cancellationToken)
    {
        const int Lines = 100_000;
        using var folder = new TemporaryFolder();
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, cancellationToken);
        var cluster = await silos.ConnectAsync(cancellationToken);
        int[] silo = [.. silos.Silos.Select(one => one.Id)];
        Write(folder.File("0.jsonl"), keys, "range");
        var top = $"INTO '{folder.File("top.csv")}' CHANGES AS change AS {Counts(folder.File("*.jsonl"))} ORDER BY n DESC, page LIMIT 10";
        await using var stream = await CreateAsync(cluster, top, cancellationToken);
        var earlier = (await stream.WaitAsync(status => status.Events == keys)).EpochTime;

        var times = new List<double>();
        PeakMemory.Begin();
        for (var epoch = 1; epoch <= epochs; epoch++)
        {
            Write(folder.File("next.part"), Lines, $"hash(range, {epoch}) % {keys}");
            File.Move(folder.File("next.part"), folder.File($"{epoch}.jsonl"));

            // The status reports an epoch's event count before its duration.
            earlier = (await stream.WaitAsync(status =>
            {
                earlier = status.Events < keys + (epoch * Lines) ? status.EpochTime : earlier;
                return status.EpochTime != earlier;
            })).EpochTime;
            times.Add(earlier.TotalSeconds);
        }

        Figures.Add($"SQL top 10, {keys:N0} keys", "Cluster", ("epoch", "s", times), ("memory", "MB", [PeakMemory.Total(silo) / 1e6]));
    }

    public static string Counts(string files) => $"SELECT page, count(*) AS n FROM follow('{files}', "
        + "columns = {page: 'VARCHAR', visitor: 'BIGINT', seen: 'TIMESTAMP'}) GROUP BY page";

    public static async Task<MeasuredStream> CreateAsync(ClusterClient cluster, string rest, CancellationToken cancellationToken)
    {
        await cluster.Sql.ExecuteAsync(SqlQuery.FromText($"CREATE STREAM counts {rest}"), cancellationToken);
        return new MeasuredStream(cluster.Streams.Get("counts"), cancellationToken);
    }

    public static long Write(string file, int lines, string key)
    {
        LakeWork.Execute($"""
            COPY (SELECT '/page/' || {key} AS page, range AS visitor, TIMESTAMP '2026-01-01' + to_seconds(range) AS seen
                FROM range({lines})) TO '{file}' (FORMAT json)
            """);
        return new FileInfo(file).Length;
    }
}
