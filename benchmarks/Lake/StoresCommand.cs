using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Pipelines;
using Cluster.Benchmarks.WordCount;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Lake;

/// <summary>The same work over local files and over SeaweedFS, on one silo. The server's processor time is not counted.</summary>
internal static class StoresCommand
{
    public static Command Create()
    {
        var megabytes = new Option<int>("--mb") { Description = "Size of the text and of the CSV file.", DefaultValueFactory = _ => 200 };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var command = new Command("stores", "Work over an S3 store beside the same work over local files.") { megabytes, runs };
        command.SetAction((arguments, token) => RunAsync(arguments.GetValue(megabytes) * 1_000_000L, arguments.GetValue(runs), token));
        return command;
    }

    private static async Task RunAsync(long bytes, int runs, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        await using var server = await ObjectServer.TryStartAsync() ?? throw new InvalidOperationException(ObjectServer.WhyNot());
        var settings = new Dictionary<string, string>(server.Variables) { ["Cluster__Sql__CopyBytes"] = "0" };
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, cancellationToken, settings);
        var cluster = await silos.ConnectAsync(cancellationToken);

        await CompareAsync("word count", "words.txt", Corpus.Write, (path, token) =>
            TopWordsContender.Job(cluster.Data, path).RunAsync(token));
        await CompareAsync("query", "sales.parquet", LakeWork.WriteSales, (path, token) => LakeWork.QueryAsync(
            cluster, $"SELECT city, count(*), sum(cents) AS total FROM '{path}' GROUP BY city ORDER BY total DESC LIMIT 10", token));
        await CompareAsync("CSV to a table", "sales.csv", LakeWork.WriteSales, (path, token) => LakeWork.LoadAsync(cluster, path, token));

        async Task CompareAsync(string title, string name, Action<string, long> write, Func<string, CancellationToken, Task<string>> run)
        {
            var (local, stored) = (folder.File(name), $"store://main/{name}");
            write(local, bytes);
            var size = (await cluster.Files.PutAsync(local, stored, cancellationToken: cancellationToken)).Length;
            await Comparison.RunAsync(
                $"{title}, {size / 1e6:F0} MB",
                [
                    new LakeContender("local file", [silos.Silos[0].Id], token => run(local, token)),
                    new LakeContender("store", [silos.Silos[0].Id], token => run(stored, token)),
                ],
                runs, cancellationToken);
        }
    }
}
