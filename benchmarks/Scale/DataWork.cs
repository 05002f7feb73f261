using Cluster.Benchmarks.Graphs;
using Cluster.Benchmarks.Lake;
using Cluster.Benchmarks.Streams;
using Cluster.Benchmarks.WordCount;
using Cluster.Data;
using Cluster.Learning;
using Cluster.Sql;

namespace Cluster.Benchmarks.Scale;

/// <summary>Jobs over generated files. A file that is already in the folder is used again.</summary>
internal sealed class DataWork(string folder, double size)
{
    public static readonly string[] Rows = ["table", "sums", "short-sums", "join", "boosting", "stream", "pagerank", "words", "pipeline"];

    public ScaleWork Create(string row) => row switch
    {
        "table" => Table(),
        "sums" => Sums(72e6),
        "short-sums" => Sums(36e6),
        "join" => Join(),
        "boosting" => Boosting(),
        "stream" => Stream(),
        "pagerank" => PageRank(),
        "words" => Words(),
        _ => Pipeline(),
    };

    private ScaleWork Table()
    {
        var csv = Input("sales.csv", file => LakeWork.WriteSales(file, Scaled(580e6)));
        return new($"CREATE TABLE from {Megabytes(csv)} of CSV", async run =>
        {
            await run.Cluster.Sql.ExecuteAsync(
                SqlQuery.FromText($"CREATE OR REPLACE TABLE sales PARTITIONED BY (month) AS FROM '{csv}'"), run.Token);
            return () => QueryAsync(run, "SELECT month, count(*), sum(id), sum(cents) FROM sales GROUP BY month ORDER BY month");
        });
    }

    private ScaleWork Sums(double rows) => Query(
        $"sums by {Scaled(1.5e6):N0} buyers over {Scaled(rows):N0} rows",
        $"SELECT buyer, count(*) AS items, sum(cents) AS total FROM '{Items(rows)}' GROUP BY buyer ORDER BY total DESC, buyer LIMIT 100");

    private ScaleWork Join()
    {
        var orders = Copy("orders.parquet", $"SELECT range AS id, (hash(range, 4) % 50)::INT AS region FROM range({Scaled(36e6)})");
        return Query($"join of {Scaled(72e6):N0} and {Scaled(36e6):N0} rows", $"""
            SELECT region, count(*) AS items, sum(cents) AS total FROM '{Items(72e6)}' i JOIN '{orders}' o ON i.order_id = o.id
            GROUP BY region ORDER BY region
            """);
    }

    private string Items(double rows) => Copy($"items-{Scaled(rows)}.parquet", $"""
        SELECT (hash(range, 1) % {Scaled(36e6)})::BIGINT AS order_id, (hash(hash(range)) % {Scaled(1.5e6)})::INT AS buyer,
            (hash(-range) % 100000)::INT AS cents FROM range({Scaled(rows)})
        """);

    private ScaleWork Boosting()
    {
        var columns = Enumerable.Range(0, 16).Select(column => $"(hash(range * 16 + {column}) % 40000)::INT * 0.0001 - 2 AS x{column}");
        var terms = Enumerable.Range(0, 16).Select(column => $"(sin(2 * x{column}) + x{column} / 2 * x{(column + 1) % 16}) / {column + 4}");
        var select = $"SELECT {string.Join(", ", columns)}, ({string.Join(" + ", terms)} > (hash(-range) % 100) / 200 - 0.25)::INT AS y";
        var (train, test) = (Copy("train.csv", $"{select} FROM range({Scaled(1.8e6)})"), Copy("test.csv", $"{select} FROM range(5000)"));
        return new($"boosting, {Scaled(1.8e6):N0} rows of 16 columns", async run =>
        {
            var model = await new HistGradientBoostingClassifier { EarlyStopping = false, RandomState = 1 }
                .FitAsync(await run.Cluster.Learning.ReadAsync(train, null, run.Token), "y", null, run.Token);
            return async () => $"{(await model.ScoreAsync(await run.Cluster.Learning.ReadAsync(test, null, run.Token), run.Token)).Score}";
        });
    }

    private ScaleWork Stream()
    {
        const int Files = 24;
        var lines = (int)Scaled(400_000);
        for (var number = 0; number < Files; number++)
            Input($"visits-{number}.jsonl", file => ContinuousSql.Write(file, lines, $"hash(range, {number}) % 100000"));
        return new($"SQL stream, {lines * Files:N0} events of 100,000 keys", async run =>
        {
            var stream = await ContinuousSql.CreateAsync(run.Cluster, $"AS {ContinuousSql.Counts(PathOf("visits-*.jsonl"))}", run.Token);
            await stream.WaitAsync(status => status.Events >= lines * Files);
            return async () =>
            {
                await using (stream)
                    return await QueryAsync(run, "SELECT count(*), sum(n), bit_xor(hash(page, n)) FROM counts");
            };
        });
    }

    private ScaleWork PageRank()
    {
        var edges = Input("edges.tsv", file => GraphsCommand.Write(file, (int)Scaled(15e6)));
        return new($"PageRank with reading, {Scaled(15e6):N0} edges", async run =>
        {
            await using var graph = await run.Cluster.Graphs.ReadAsync(edges, null, run.Token);
            return ScaleWork.Result(string.Join(' ', await graph.PageRank().TopAsync(10, run.Token)));
        });
    }

    private ScaleWork Words()
    {
        var text = Input("words.txt", file => Corpus.Write(file, Scaled(1.2e9)));
        return new($"word count of {Megabytes(text)}", async run =>
        {
            var output = Path.Combine(run.Folder, "words.tsv");
            var counted = await run.Cluster.Data.WordCountAsync(
                new WordCountOptions { Paths = [text], Output = output }, cancellationToken: run.Token);
            return () => Task.FromResult(WordCountResult.Of(output, counted.Total, counted.Distinct));
        });
    }

    private ScaleWork Pipeline()
    {
        var csv = Input("pipeline.csv", file => LakeWork.WriteSales(file, Scaled(200e6)));
        return new($"pipeline, {Megabytes(csv)} of CSV to one JSON file", async run => ScaleWork.Result(
            (await run.Cluster.Data.ReadCsv<Sale>(csv).WriteJsonAsync(Path.Combine(run.Folder, "sales.jsonl"), run.Token)).Sha256))
        {
            Prepare = run =>
            {
                var own = typeof(Sale).Assembly.Location;
                File.Copy(own, Path.Combine(run.Folder, "jobs", Path.GetFileName(own)));
                return Task.CompletedTask;
            },
        };
    }

    private static ScaleWork Query(string title, string query) => new(title, async run => ScaleWork.Result(await QueryAsync(run, query)));

    private static async Task<string> QueryAsync(ScaleRun run, string query) => string.Join(
        "; ", (await run.Cluster.Sql.QueryAsync(SqlQuery.FromText(query), run.Token)).Rows.Select(row => string.Join(' ', row)));

    private static string Megabytes(string file) => $"{new FileInfo(file).Length / 1e6:N0} MB";

    private long Scaled(double count) => Math.Max(1, (long)Math.Round(count * size));

    private string PathOf(string name) => Path.Combine(folder, $"size-{size}", name);

    private string Copy(string name, string query) => Input(name, file => LakeWork.Execute($"COPY ({query}) TO '{file}'"));

    private string Input(string name, Action<string> write)
    {
        var (file, unfinished) = (PathOf(name), PathOf($"unfinished-{name}"));
        if (!File.Exists(file))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            write(unfinished);
            File.Move(unfinished, file);
        }

        return file;
    }
}

/// <summary>A row of <see cref="LakeWork.WriteSales"/>.</summary>
public sealed record Sale(long Id, string City, int Product, int Cents, DateOnly Day);
