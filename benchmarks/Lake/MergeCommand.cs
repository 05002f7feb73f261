using System.CommandLine;
using Cluster.Benchmarks.Measuring;
using Cluster.TestKit.Silos;

namespace Cluster.Benchmarks.Lake;

/// <summary>Compares MERGE on one silo with that of the Python package deltalake.</summary>
internal static class MergeCommand
{
    private const int BytesPerRow = 79;

    public static Command Create()
    {
        var megabytes = new Option<int>("--mb") { Description = "Size of the table's files.", DefaultValueFactory = _ => 200 };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var alone = new Option<bool>("--alone") { Description = "Leave deltalake out." };
        var command = new Command("merge", "MERGE of one row, of recent rows and of scattered rows, beside deltalake.")
        {
            megabytes, runs, alone,
        };
        command.SetAction((arguments, token) =>
            RunAsync(arguments.GetValue(megabytes) * 1_000_000L, arguments.GetValue(runs), arguments.GetValue(alone), token));
        return command;
    }

    private static async Task RunAsync(long bytes, int runs, bool isAlone, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var (rows, file) = (bytes / BytesPerRow, folder.File("rows.parquet"));
        await using var peer = isAlone ? null : new PeerProcess(folder.Path, "Lake/merge.py");
        await using var silos = await SiloProcesses.StartAsync(NodeAssembly.Path, 1, cancellationToken);
        var sql = (await silos.ConnectAsync(cancellationToken)).Sql;
        Write(file, 0, rows, 1);
        await sql.ExecuteAsync($"CREATE TABLE sales AS FROM read_parquet({file})", cancellationToken);
        await (peer?.QueryAsync(file, cancellationToken) ?? Task.CompletedTask);
        foreach (var (name, first, end, step) in new[]
        {
            ("one row", rows / 2, (rows / 2) + 1, 1), ("the last 1%", rows * 199 / 200, rows * 201 / 200, 1),
            ("every 100th row", 0, rows, 100),
        })
        {
            Write(file, first, end, step);
            var plan = "";
            List<IContender> contenders =
            [
                new LakeContender("Cluster", [silos.Silos[0].Id], async token =>
                {
                    var merged = await sql.ExecuteAsync($"""
                        MERGE INTO sales USING read_parquet({file}) s USING (id)
                        WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *
                        """, token);
                    plan = merged.Plan!.Reason;
                    return $"{merged.Rows}";
                }),
            ];
            if (peer is not null)
                contenders.Add(new LakeContender("deltalake", [peer.Id], async token => $"{(await peer.QueryAsync(file, token))[0][0]}"));

            await Comparison.RunAsync($"{name} of {bytes / 1e6:N0} MB", contenders, runs, cancellationToken);
            Console.WriteLine(plan);
        }
    }

    private static void Write(string file, long first, long end, int step) => LakeWork.Execute($"""
        COPY (SELECT id, 'city ' || id % 500 AS city, (hash(id, {end}) % 1000000)::BIGINT AS cents, md5(id::TEXT) AS customer,
            md5(id || '/{step}') AS receipt, DATE '2026-01-01' + (id // 100000)::INT AS day FROM range({first}, {end}, {step}) r(id))
        TO '{file}'
        """);
}
