using System.CommandLine;
using System.Text.Json;
using Cluster.Benchmarks.Lake;
using Cluster.Benchmarks.Measuring;
using Cluster.Benchmarks.Results;
using Npgsql;

namespace Cluster.Benchmarks.Sql;

/// <summary>Compares statements over PostgreSQL's protocol with PostgreSQL itself. The client is psycopg, in statements.py.</summary>
internal static class StatementsCommand
{
    public static Command Create()
    {
        var tool = new Option<FileInfo>("--tool") { Description = "An installed cluster command.", Required = true };
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var only = new Option<string>("--only") { Description = "Only the work with this in its name.", DefaultValueFactory = _ => "" };
        var command = new Command("statements", "Small and large statements of a PostgreSQL client, beside PostgreSQL.")
        {
            tool.AcceptExistingOnly(), runs, only,
        };
        command.SetAction((arguments, token) =>
            RunAsync(arguments.GetRequiredValue(tool).FullName, arguments.GetValue(runs), arguments.GetValue(only)!, token));
        return command;
    }

    private static async Task RunAsync(string tool, int runs, string only, CancellationToken cancellationToken)
    {
        await using var postgres = await PostgresServer.TryStartAsync("fsync=on")
            ?? throw new InvalidOperationException(PostgresServer.WhyNot);
        var peerPort = new NpgsqlConnectionStringBuilder(postgres.ConnectionString).Port;
        await using var cluster = new ToolCluster(tool);
        await cluster.StartAsync([], cancellationToken);
        await using var client = new PeerProcess(cluster.Folder, "Sql/statements.py");
        (string, string)[] servers =
        [
            ("Cluster", $"host=127.0.0.1 port={cluster.SqlPort} user=any dbname=postgresql password={cluster.Token}"),
            ("PostgreSQL", $"host=127.0.0.1 port={peerPort} user=postgres dbname=postgres"),
        ];
        foreach (var work in (await client.QueryAsync("", cancellationToken)).Select(row => $"{row[0]}"))
        {
            if (work.Contains(only, StringComparison.Ordinal))
                await CompareAsync(client, work, servers, runs, cancellationToken);
        }
    }

    /// <summary>The first run of each server is a warm-up.</summary>
    private static async Task CompareAsync(
        PeerProcess client, string work, (string Name, string Address)[] servers, int runs, CancellationToken cancellationToken)
    {
        List<(string Server, double Milliseconds, string Result)> all = [];
        foreach (var (name, address) in Enumerable.Repeat(servers, runs + 1).SelectMany(round => round))
        {
            var answer = (await client.QueryAsync($"{work}|{address}", cancellationToken))[0];
            all.Add((name, ((JsonElement)answer[0]!).GetDouble(), $"{answer[1]}"));
        }

        if (all.Chunk(servers.Length).FirstOrDefault(round => round[0].Result != round[1].Result) is [var own, var peer])
            throw new InvalidOperationException($"{work}: {own.Server} came to {own.Result}, {peer.Server} to {peer.Result}.");

        foreach (var times in all.GroupBy(run => run.Server, run => run.Milliseconds))
            Figures.Add(work, times.Key, ("time", "ms", times.Skip(1)));
    }
}
