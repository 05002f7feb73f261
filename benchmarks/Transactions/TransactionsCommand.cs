using System.CommandLine;
using Cluster.Benchmarks.Servers;
using Cluster.Benchmarks.Transactions.Peers;
using Cluster.TestKit.Silos;
using Npgsql;

namespace Cluster.Benchmarks.Transactions;

/// <summary>
/// Compares transfers on two silo processes with Orleans.Transactions on several storage providers, and with PostgreSQL's two-phase commit,
/// in the same run.
/// </summary>
internal static class TransactionsCommand
{
    public const int Accounts = 10_000;
    private const int HotAccounts = 100;
    private static readonly string[] AllPeers = ["memory", "redis", "postgres", "twophase"];
    private static readonly string[] AllWorkloads = ["uniform", "skewed", "alone", "alone-skewed"];

    public static Command Create()
    {
        var runs = new Option<int>("--runs") { Description = "Measured runs of each contender.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double>("--seconds") { Description = "How long a run is.", DefaultValueFactory = _ => 2 };
        var warmUp = new Option<double>("--warm-up")
        {
            Description = "How long each contender runs before the first workload is measured.",
            DefaultValueFactory = _ => 35,
        };
        var callers = new Option<int>("--callers") { Description = "Callers of the workloads with many.", DefaultValueFactory = _ => 64 };
        var peers = new Option<string>("--peers")
        {
            Description = "Which others: memory, redis and postgres (Orleans.Transactions over that storage), twophase (PREPARE "
                + "TRANSACTION on two PostgreSQL servers); or none.",
            DefaultValueFactory = _ => string.Join(',', AllPeers),
        };
        var kinds = new Option<string>("--kinds")
        {
            Description = "Which kinds of Cluster's transactions: calls, declared, attributes (Orleans' API).",
            DefaultValueFactory = _ => "calls,declared,attributes",
        };
        var variants = new Option<bool>("--variants")
        {
            Description = "Also Cluster without its journal for people, and with accounts in any order.",
        };
        var apart = new Option<bool>("--apart")
        {
            Description = "Let each contender reach its steady state before a run, and finish its late work after it. "
                + "Orleans.Transactions needs a minute for either.",
        };
        var only = new Option<string[]>("--only")
        {
            Description = $"Which workloads: {string.Join(", ", AllWorkloads)}. All by default.",
            DefaultValueFactory = _ => AllWorkloads,
            AllowMultipleArgumentsPerToken = true,
        };
        only.AcceptOnlyFromAmong(AllWorkloads);
        var command = new Command("transactions", "Transfers beside Orleans.Transactions and PostgreSQL.")
        {
            runs, seconds, warmUp, callers, peers, kinds, variants, apart, only,
        };
        command.SetAction((arguments, cancellationToken) => RunAsync(
            new TransferComparison(
                arguments.GetValue(runs),
                TimeSpan.FromSeconds(arguments.GetValue(seconds)),
                TimeSpan.FromSeconds(arguments.GetValue(warmUp)),
                arguments.GetValue(apart)),
            arguments.GetValue(callers),
            arguments.GetRequiredValue(peers).Split(','),
            arguments.GetRequiredValue(kinds).Split(','),
            arguments.GetValue(variants),
            arguments.GetRequiredValue(only),
            cancellationToken));
        return command;
    }

    private static async Task RunAsync(
        TransferComparison comparison, int callers, string[] peers, string[] kinds, bool variants, string[] only,
        CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cluster-benchmark-");
        var owned = new Stack<IAsyncDisposable>();
        try
        {
            var contenders = new List<TransferContender>();
            var cluster = await StartAsync(owned, new Dictionary<string, string>(), cancellationToken);
            if (kinds.Contains("calls"))
                contenders.Add(ClusterTransfers.Create("Cluster", cluster));

            if (kinds.Contains("declared"))
                contenders.Add(ClusterTransfers.CreateDeclared("Cluster, declared", cluster, opens: !kinds.Contains("calls")));

            if (kinds.Contains("attributes"))
            {
                var registers = folder.CreateSubdirectory("registers").FullName;
                contenders.Add(
                    await StartOrleansAsync("Cluster, [Transaction]", OrleansSiloCommand.OnCluster, registers, owned, cancellationToken));
            }

            if (variants)
            {
                var unordered = ClusterTransfers.Create("Cluster, accounts in any order", cluster, isOrdered: false);
                var areOpen = kinds.Contains("calls") || kinds.Contains("declared");
                contenders.Add(areOpen ? unordered with { Open = _ => Task.CompletedTask } : unordered);
                contenders.Add(ClusterTransfers.Create(
                    "Cluster, without the journal",
                    await StartAsync(
                        owned, new Dictionary<string, string> { ["Cluster__Transactions__Journal"] = "0" }, cancellationToken)));
            }

            foreach (var peer in peers.Where(peer => peer != "none"))
            {
                if (await StartPeerAsync(peer, folder, owned, cancellationToken) is { } contender)
                    contenders.Add(contender);
            }

            foreach (var contender in contenders)
            {
                Console.WriteLine($"opening {Accounts:N0} accounts: {contender.Name}");
                await contender.Open(Accounts);
            }

            foreach (var (key, workload) in new (string, TransferWorkload)[]
            {
                ("uniform", new($"{callers} callers, {Accounts:N0} accounts", callers, Accounts, 0)),
                ("skewed", new($"{callers} callers, {HotAccounts} accounts", callers, HotAccounts, 0.9)),
                ("alone", new($"1 caller, {Accounts:N0} accounts", 1, Accounts, 0)),
                ("alone-skewed", new($"1 caller, {HotAccounts} accounts", 1, HotAccounts, 0.9)),
            })
            {
                if (only.Contains(key))
                    await comparison.RunAsync(workload, contenders);
            }
        }
        finally
        {
            while (owned.TryPop(out var one))
                await one.DisposeAsync();

            folder.Delete(recursive: true);
        }
    }

    private static async Task<ClusterClient> StartAsync(
        Stack<IAsyncDisposable> owned, IReadOnlyDictionary<string, string> settings, CancellationToken cancellationToken)
    {
        var silos = await SiloProcesses.StartAsync(NodeAssembly.Of("tests", "Cluster.Bank"), 2, cancellationToken, settings);
        owned.Push(silos);
        return await silos.ConnectAsync(cancellationToken);
    }

    private static async Task<TransferContender?> StartPeerAsync(
        string peer, DirectoryInfo folder, Stack<IAsyncDisposable> owned, CancellationToken cancellationToken)
    {
        switch (peer)
        {
            case "memory":
                return await StartOrleansAsync("Orleans in memory", peer, "-", owned, cancellationToken);
            case "redis" when ServerProcess.Find("redis-server") is { } program:
                var port = FreePorts.Take(1)[0];
                var redis = ServerProcess.Start(
                    program,
                    [
                        "--port", $"{port}", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--dir",
                        folder.CreateSubdirectory("redis").FullName,
                    ]);
                owned.Push(redis);
                await redis.ListensAsync(port, cancellationToken);
                return await StartOrleansAsync("Orleans on Redis", peer, $"127.0.0.1:{port}", owned, cancellationToken);
            case "redis":
                Console.WriteLine("redis-server is not installed here: it is left out.");
                return null;
            case "postgres" when PostgresServers.AreThere():
                var server = new PostgresServers(folder, peer);
                owned.Push(server);
                var database = await server.StartAsync(cancellationToken);
                await CreateTablesAsync(database, cancellationToken);
                return await StartOrleansAsync("Orleans on PostgreSQL", peer, database, owned, cancellationToken);
            case "twophase" when PostgresServers.AreThere():
                var servers = new PostgresServers(folder, peer);
                owned.Push(servers);
                var transfers = new PostgresTransfers(
                    await servers.StartAsync(cancellationToken), await servers.StartAsync(cancellationToken));
                owned.Push(transfers);
                return transfers.Contender("PREPARE TRANSACTION");
            case "postgres" or "twophase":
                return null;
            default:
                throw new ArgumentException($"--peers {peer} is not one of {string.Join(", ", AllPeers)} and none.");
        }
    }

    private static async Task<TransferContender> StartOrleansAsync(
        string name, string storage, string connection, Stack<IAsyncDisposable> owned, CancellationToken cancellationToken)
    {
        var silos = await OrleansSilos.StartAsync(storage, connection, cancellationToken);
        owned.Push(silos);
        return silos.Contender(name);
    }

    /// <summary>Orleans' packages include no SQL scripts, so this uses the script of storage format 1, which has the same tables.</summary>
    private static async Task CreateTablesAsync(string database, CancellationToken cancellationToken)
    {
        using var script = new StreamReader(typeof(TransactionsCommand).Assembly.GetManifestResourceStream("orleans.postgres.sql")!);
        await using var source = NpgsqlDataSource.Create(database);
        await using var command = source.CreateCommand(await script.ReadToEndAsync(cancellationToken));
        await command.ExecuteNonQueryAsync(cancellationToken);
    }
}
