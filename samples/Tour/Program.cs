// The tour is a client that the AppHost starts last. Each step demonstrates one feature of the cluster.
using Cluster;
using Cluster.Data;
using Cluster.Learning;
using Cluster.Registers;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Trips;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.ClearProviders(); // keep logs out of the tour's output
builder.AddServiceDefaults();
builder.Services.AddCluster(builder.Configuration);
using var host = builder.Build();
using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(5));
try
{
    await host.StartAsync(deadline.Token);
    var cluster = host.Services.GetRequiredService<ClusterClient>();
    await MeetTheSilosAsync(cluster, deadline.Token);

    // Writes have a deadline of seconds. They go first, because jobs can keep a small machine busy for longer while the silos warm up.
    Task<string?>[] writes = [RunAsync(TakeALockAsync), RunAsync(RememberTheVisitAsync), RunAsync(MoveMoneyAsync)];
    await Task.WhenAll(writes);

    // The other steps run side by side, and all reports appear in this order.
    Task<string?>[] steps =
    [
        RunAsync(CountWordsAsync), RunAsync(CountInThreeLinesAsync), RunAsync(AskTheBookAsync), RunAsync(KeepATableAsync), .. writes,
        RunAsync(BookTripsAsync), RunAsync(KnowPenguinsAsync), RunAsync(ReadAlongAsync),
    ];
    foreach (var step in steps)
    {
        if (await step is { } report)
            Console.WriteLine($"\n{report}");
    }

    WhatToTryNext();
    await host.StopAsync(deadline.Token);
    return 0;

    async Task<string?> RunAsync(Func<ClusterClient, CancellationToken, Task<string?>> step)
    {
        while (true)
        {
            try
            {
                return await Task.Run(() => step(cluster, deadline.Token));
            }
            catch (QuorumUnreachableException e) when (!e.MayHaveTakenEffect)
            {
                // The cluster is busy, and repeating the operation is safe.
                await Task.Delay(TimeSpan.FromSeconds(1), deadline.Token);
            }
        }
    }
}
catch (Exception e) when (e is ClusterException or OperationCanceledException)
{
    // The AppHost and the dashboard report the last line of standard error as the cause, so write nothing else there.
    var cause = e is ClusterException ? e.Message.ReplaceLineEndings(" ") : "no answer within five minutes.";
    Console.Error.WriteLine($"The tour ends here: {cause}");
    if (Command is { } cluster)
    {
        Console.WriteLine($"What runs: {cluster} status");
        Console.WriteLine($"What the silos report: {cluster} logs silo");
    }

    return 1;
}

static async Task MeetTheSilosAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    var silos = await cluster.Silos.ListAsync(cancellationToken: cancellationToken);
    Console.WriteLine(
        $"A cluster of {silos.Count} {(silos.Count == 1 ? "silo" : "silos")}: {string.Join(", ", silos.Select(silo => silo.Name))}.");
}

static async Task<string?> CountWordsAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // Use small splits, so that even a short book gives every silo work.
    var job = await cluster.Data.StartAsync(new WordCountOptions { Paths = [Book], SplitBytes = 64 << 10 }, cancellationToken);
    var result = await job.WaitAsync(cancellationToken);
    var status = await job.GetStatusAsync(cancellationToken);

    var bars = result.Top.Select(word => $"{word.Key,8} {word.Value,6:N0} {new string('#', (int)(40 * word.Value / result.Top[0].Value))}");
    var silos = string.Join(", ", status.Partitions.Select(partition => partition.Silo).Distinct().Order());
    return $"The words of Pride and Prejudice:\n{string.Join('\n', bars)}\n"
        + $"{result.Total:N0} words, {result.Distinct:N0} different, counted in {result.Elapsed.TotalSeconds:0.00} s on {silos}.";
}

static async Task<string?> AskTheBookAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // SQL over files. Interpolated values are sent as parameters and never become part of the SQL text.
    var people = await cluster.Sql.QueryAsync<(string Name, long Times)>(
        $"""
        SELECT name, count(*) AS times
        FROM (SELECT unnest(regexp_extract_all(content, '(Mr|Mrs|Miss|Lady)[.]? [A-Z][a-z]+')) AS name FROM read_text({Book}))
        GROUP BY name ORDER BY times DESC LIMIT 3
        """,
        cancellationToken);
    return $"SQL over the same book names its people: "
        + $"{string.Join(", ", people.Select(person => $"{person.Name} ({person.Times:N0} times)"))}.";
}

static async Task<string?> KeepATableAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // All silos can read a store, even on different machines. A table there is in the Delta Lake format, which other engines read.
    if (!(await cluster.Files.ListStoresAsync(cancellationToken)).Any(store => store is { Name: "main", IsReadOnly: false }))
        return null;

    var file = $"store://main/tour/penguins-{Guid.NewGuid():N}.csv"; // several tours may run at once
    await cluster.Files.PutAsync(Penguins, file, cancellationToken: cancellationToken);
    await cluster.Sql.ExecuteAsync(
        $"CREATE TABLE IF NOT EXISTS tour_penguins PARTITIONED BY (island) AS FROM read_csv({file})", cancellationToken);
    await cluster.Files.DeleteAsync(file, cancellationToken);
    var counts = await cluster.Sql.QueryAsync<long>($"SELECT count(*) FROM tour_penguins WHERE island = 'Biscoe'", cancellationToken);
    return $"An uploaded file became the table tour_penguins. Its partition for Biscoe has {counts[0]} penguins.";
}

static async Task<string?> CountInThreeLinesAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // The same count as a pipeline of LINQ-style operators, run by all silos.
    var top = await cluster.Data.ReadText(Book)
        .SelectMany(line => line.Words()).CountByKey()
        .TopAsync(5, cancellationToken);
    return $"The same as a pipeline of three lines: {string.Join(", ", top.Select(word => $"{word.Key} {word.Value:N0}"))}.";
}

static async Task<string?> ReadAlongAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // A stream runs the same pipeline over a growing file. Its view exposes the latest counts to programs and to SQL.
    var folder = Directory.CreateTempSubdirectory("cluster-tour-");
    var (text, view) = (Path.Combine(folder.FullName, "text.txt"), $"words_{Guid.NewGuid():N}"); // several tours may run at once
    var stream = await cluster.Streams.From(new TextFiles(text))
        .SelectMany(line => line.Words()).CountByKey()
        .ToView(view)
        .StartAsync(folder.Name, cancellationToken);

    var lines = await File.ReadAllLinesAsync(Book, cancellationToken);
    foreach (var more in lines.Chunk(lines.Length / 4))
    {
        await File.AppendAllLinesAsync(text, more, cancellationToken);
        await Task.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
    }

    while ((await stream.GetStatusAsync(cancellationToken)).Events < lines.Length)
        await Task.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);

    var words = await cluster.Streams.ReadViewAsync<KeyValuePair<string, long>>(view, cancellationToken);
    await stream.StopAsync(cancellationToken);
    await stream.ForgetAsync(cancellationToken);
    folder.Delete(recursive: true);
    return $"A stream counted the words of a text while it grew: {words.Sum(word => word.Value):N0}.";
}

static async Task<string?> TakeALockAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    var tokens = new List<long>();
    for (var i = 0; i < 2; i++)
    {
        await using var held = await cluster.Locks.AcquireAsync("tour", cancellationToken);
        tokens.Add(held.FencingToken);
    }

    return $"The lock 'tour', taken twice, came with the fencing tokens {tokens[0]} and {tokens[1]}: they rise for ever.";
}

static async Task<string?> RememberTheVisitAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // A register is a value stored on a majority of the silos' disks and updated by compare-and-set. It survives restarts.
    var visits = await cluster.Registers.Get<int>("tour/visits").UpdateAsync(now => now.Value + 1, cancellationToken);
    return $"The register tour/visits says {visits.Value} (version {visits.Version}, written through {visits.Replica}).";
}

static async Task<string?> MoveMoneyAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // A transaction changes both registers atomically, even if a process crashes.
    var (alice, bob) = (cluster.Registers.Get<int>("tour/alice"), cluster.Registers.Get<int>("tour/bob"));
    var (left, right) = await cluster.Transactions.RunAsync(
        async transaction =>
        {
            var (from, to) = (await transaction.ReadAsync(alice), await transaction.ReadAsync(bob));
            transaction.Write(alice, from.Value - 30);
            transaction.Write(bob, to.Value + 30);
            return (from.Value - 30, to.Value + 30);
        },
        cancellationToken: cancellationToken);
    return $"A transaction moved 30 from tour/alice to tour/bob: {left} and {right}, together {left + right}.";
}

static async Task<string?> BookTripsAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // A saga books a flight, then a hotel and a car, and then pays. If the payment fails, it cancels every booking. The silos must have the
    // saga's class.
    if (!(await cluster.Sagas.ListKindsAsync(cancellationToken)).Any(kind => kind.Name == nameof(TripSaga)))
        return null;

    await Stock.OpenAsync(cluster, "Lisbon", 1000, 1000, 1000, cancellationToken);
    var reports = new List<string>();
    foreach (var (traveller, budget) in new[] { ("Ada", 1000), ("Bob", 100) })
    {
        var trip = new Trip { Traveller = traveller, Destination = "Lisbon", Budget = budget };
        var saga = await cluster.Sagas.StartAsync(
            nameof(TripSaga), $"tour-{traveller}-{Guid.NewGuid().ToString("N")[..6]}", trip, cancellationToken);
        var result = await saga.WaitAsync<Trip>(cancellationToken);
        reports.Add(result.IsCompleted
            ? $"The saga {saga.Id} booked {string.Join(", ", result.Value.Booked)} for {traveller}."
            : $"The saga {saga.Id} was compensated ({result.Failure}), which canceled its bookings.");
    }

    return string.Join('\n', reports);
}

static async Task<string?> KnowPenguinsAsync(ClusterClient cluster, CancellationToken cancellationToken)
{
    // Machine learning: the silos read the table and train a forest, and then every silo serves predictions from it.
    var table = await cluster.Learning.ReadAsync(Penguins, cancellationToken: cancellationToken);
    var (train, test) = table.TrainTestSplit(testSize: 0.2, randomState: 42);
    var forest = new Pipeline(new SimpleImputer(), new OneHotEncoder(), new RandomForestClassifier { RandomState = 42 });
    var model = await forest.FitAsync(train, "species", cancellationToken: cancellationToken);
    var score = await model.ScoreAsync(test, cancellationToken);

    // Delete the previous run's model, so that versions do not accumulate.
    await cluster.Models.DeleteAsync("tour-penguins", cancellationToken);
    await cluster.Models.PublishAsync("tour-penguins", model, cancellationToken);
    var penguin = await cluster.Models.PredictAsync(
        "tour-penguins", new { island = "Torgersen", bill_length_mm = 39.1 }, cancellationToken);
    return $"A forest of trees, trained on {train.Rows} penguins, names the species of {score.Score:P0} of {test.Rows} others. "
        + $"For one of Torgersen with a bill of 39.1 mm it says {penguin}.";
}

static void WhatToTryNext()
{
    Console.WriteLine();
    Console.WriteLine("Try next:");
    if (Command is { } cluster)
    {
        Console.WriteLine($"  count words   {cluster} wordcount {Quoted(Book)} --top 20");
        Console.WriteLine($"  ask a model   {cluster} learning predict tour-penguins island=Biscoe body_mass_g=5000");
        Console.WriteLine($"  ask in SQL    {cluster} sql");
        Console.WriteLine($"  add silos     {cluster} scale silo 5");
        Console.WriteLine($"  see them      {cluster} status");
        var kill = OperatingSystem.IsWindows() ? "taskkill /f /pid" : "kill -9";
        Console.WriteLine($"                Then {kill} the PROCESS of a silo and look again: it is back, and no job was lost.");
    }

    var bank = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", "..", "..", "..", "Bank"));
    if (File.Exists(Path.Combine(bank, "Bank.csproj")))
        Console.WriteLine($"  own grains    dotnet run --project {Quoted(bank)}");
}

// Quotes a path for the shell, if necessary.
static string Quoted(string path) =>
    path.All(character => char.IsLetterOrDigit(character) || "/._-:".Contains(character) || character == Path.DirectorySeparatorChar)
        ? path
        : $"'{path.Replace("'", @"'\''")}'";

internal static partial class Program
{
    private static string Book => Path.Combine(AppContext.BaseDirectory, "austen-prideprejudice.txt");

    private static string Penguins => Path.Combine(AppContext.BaseDirectory, "penguins.csv");

    /// <summary>The command that runs the CLI here, or null under a plain Aspire AppHost, which the CLI does not control.</summary>
    private static string? Command => Environment.GetEnvironmentVariable("CLUSTER_COMMAND");
}
