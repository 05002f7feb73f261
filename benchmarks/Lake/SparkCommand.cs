using System.CommandLine;
using System.Text.RegularExpressions;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Pipelines;
using Cluster.Benchmarks.WordCount;
using Cluster.Sql;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Lake;

/// <summary>Compares one silo with Spark in local mode on common jobs. Each job gets new processes.</summary>
internal static partial class SparkCommand
{
    private static readonly string[] Jobs = ["words", "tpch", "table"];

    public static Command Create()
    {
        var megabytes = new Option<int>("--mb") { Description = "Size of the input, except for TPC-H.", DefaultValueFactory = _ => 200 };
        var scale = new Option<double>("--scale") { Description = "TPC-H's scale factor.", DefaultValueFactory = _ => 1 };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var alone = new Option<bool>("--alone") { Description = "Measure Cluster without Spark." };
        var only = new Option<string>("--only") { Description = "One of the jobs." }.AcceptOnlyFromAmong(Jobs);
        var command = new Command("spark", "Word count, TPC-H, and CSV to a partitioned table, beside Spark.")
        {
            megabytes, scale, runs, alone, only,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            foreach (var name in arguments.GetValue(only) is { } one ? [one] : Jobs)
            {
                using var folder = new TemporaryFolder();
                var job = name switch
                {
                    "words" => Words(folder.File("input.txt"), arguments.GetValue(megabytes) * 1_000_000L),
                    "table" => Table(folder.File("sales.csv"), arguments.GetValue(megabytes) * 1_000_000L),
                    _ => Queries(folder.Path, arguments.GetValue(scale)),
                };

                // TPC-H exhausts Spark's default heap of 1 GB.
                var heap = name == "tpch" ? 2 : 1;
                await using var spark = arguments.GetValue(alone) ? null : new PeerProcess(folder.Path, "Lake/spark.py", heap);
                await RunAsync(job, spark, arguments.GetValue(runs), cancellationToken);
            }
        });
        return command;
    }

    public static async Task RunAsync(Job job, PeerProcess? spark, int runs, CancellationToken cancellationToken)
    {
        Dictionary<string, string> settings = new() { ["Cluster__Sql__CopyBytes"] = "0", ["Cluster__Sql__KeepWorker"] = $"{job.UsesSql}" };
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, cancellationToken, settings);
        var cluster = await silos.ConnectAsync(cancellationToken);
        List<IContender> contenders = [new LakeContender("Cluster", [silos.Silos[0].Id], token => job.OnCluster(cluster, token))];
        if (spark is not null)
            contenders.Add(new LakeContender("Spark", [spark.Id], token => job.OnSpark(spark, token)));

        await Comparison.RunAsync(job.Title, contenders, runs, cancellationToken);
    }

    private static Job Words(string file, long bytes)
    {
        Corpus.Write(file, bytes);
        var query = $"""
            SELECT word, count(*) AS n FROM (SELECT explode(split(value, '\\s+')) AS word FROM text.`{file}`)
            WHERE word <> '' GROUP BY word ORDER BY n DESC, word LIMIT {TopWordsContender.Top}
            """;
        return new Job(
            $"word count, {new FileInfo(file).Length / 1e6:N0} MB",
            (cluster, token) => TopWordsContender.Job(cluster.Data, file).RunAsync(token),
            async (spark, token) => string.Join('\n', (await spark.QueryAsync(query, token)).Select(row => $"{row[0]} {row[1]}")),
            UsesSql: false);
    }

    /// <summary>Spark is given the column types, and writes plain Parquet files, because pyspark includes no Delta Lake.</summary>
    private static Job Table(string file, long bytes)
    {
        LakeWork.WriteSales(file, bytes);
        var title = $"CSV to a table, {new FileInfo(file).Length / 1e6:N0} MB";
        return new Job(title, (cluster, token) => LakeWork.LoadAsync(cluster, file, token), async (spark, token) =>
        {
            await spark.QueryAsync(
                $"CREATE OR REPLACE TEMPORARY VIEW raw ({LakeWork.SalesColumns}) USING csv OPTIONS (path '{file}', header true)", token);
            await spark.QueryAsync("DROP TABLE IF EXISTS sales", token);
            await spark.QueryAsync("CREATE TABLE sales USING parquet PARTITIONED BY (month) AS SELECT * FROM raw", token);
            return LakeWork.Digest(await spark.QueryAsync(LakeWork.CountByMonth, token));
        });
    }

    private static Job Queries(string folder, double scale)
    {
        LakeWork.Execute(Tpch.WriteTables(folder, scale));
        return new Job(
            $"TPC-H, scale {scale}",
            (cluster, token) => AllAsync($"'{folder}/$1.parquet'", query => LakeWork.QueryAsync(cluster, query, token)),
            async (spark, token) =>
            {
                foreach (var name in Directory.GetFiles(folder, "*.parquet").Select(Path.GetFileNameWithoutExtension))
                    await spark.QueryAsync($"CREATE TABLE IF NOT EXISTS {name} USING parquet LOCATION '{folder}/{name}.parquet'", token);

                return await AllAsync("$1", async query => LakeWork.Digest(await spark.QueryAsync(query, token)));
            });

        static async Task<string> AllAsync(string table, Func<string, Task<string>> run)
        {
            var digests = "";
            foreach (var query in Tpch.Queries)
                digests += await run(TableFile().Replace(query.Text, table));

            return digests;
        }
    }

    [GeneratedRegex(@"'(\w+)\.parquet'")]
    private static partial Regex TableFile();

    internal sealed record Job(
        string Title,
        Func<ClusterClient, CancellationToken, Task<string>> OnCluster,
        Func<PeerProcess, CancellationToken, Task<string>> OnSpark,
        bool UsesSql = true);
}
