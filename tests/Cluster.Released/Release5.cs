using Cluster;
using Cluster.Learning;
using Cluster.Locks.Fencing;
using Cluster.Sagas;
using Cluster.Streams;
using static Checks;

/// <summary>
/// A program that follows the docs of 0.5.0. It must compile and work as it is, so if it breaks, fix the library. The step "fill" stores
/// its data, and "check" finds it again. In the data folder, the stream "scores" runs with an assembly that was compiled against 0.5.0.
/// </summary>
internal static class Release5
{
    public static async Task RunAsync(ClusterClient cluster, string step)
    {
        var fenced = new FencedRegister<string>(cluster.Registers, "released/fenced");
        var (from, to) = (cluster.Registers.Get<int>("released/from"), cluster.Registers.Get<int>("released/to"));

        if (step == "fill")
        {
            await cluster.Sql.ExecuteAsync($"CREATE TABLE shifts (code TEXT, starts TIME, pay DECIMAL(9, 2))");
            await cluster.Sql.ExecuteAsync($"INSERT INTO shifts VALUES ('007', '9:30', 12.25), ('7', '10:15', 8.5)");
            await cluster.Sql.ExecuteAsync($"CREATE VIEW early AS SELECT code FROM shifts WHERE starts < '10:00'");

            await cluster.Sql.ExecuteAsync($"CREATE TABLE sales AS SELECT i AS id, i % 1000 AS shop, 1 AS amount FROM range(3000) t(i)");
            await cluster.Sql.ExecuteAsync($"""
                CREATE STREAM by_shop INTO TABLE totals KEY (shop) WITH (deletion_vectors = true) AS
                  SELECT shop, sum(amount)::BIGINT AS total FROM follow_table('sales') GROUP BY shop
                """);
            await EventuallyAsync("totals", "1000 3000", TotalsAsync);
            await cluster.Sql.ExecuteAsync($"INSERT INTO sales VALUES (3000, 5, 10)");

            await cluster.Sql.ExecuteAsync($"CREATE TABLE ticks (n INTEGER)");
            await cluster.Schedules.SetAsync(
                new("yearly", "0 2 29 2 *") { TimeZone = "Europe/Berlin", Sql = "INSERT INTO ticks VALUES (1)" });
            await cluster.Schedules.PauseAsync("yearly");
            await cluster.Schedules.TriggerAsync("yearly");

            await File.WriteAllLinesAsync(
                "sheds.csv", ["shed,kind", .. Enumerable.Range(0, 300).Select(i => i % 3 == 0 ? "None,bare" : $"S{i % 2},built")]);
            await cluster.Files.PutAsync("sheds.csv", "store://main/raw/sheds.csv");
            var table = await cluster.Learning.ReadAsync("store://main/raw/sheds.csv");
            await cluster.Models.PublishAsync("sheds", await new HistGradientBoostingClassifier { MaxIter = 20 }.FitAsync(table, "kind"));

            Rules.Bonus = 5;
            var scores = await cluster.Streams.From(new PushedEvents<Visit>())
                .KeyBy(visit => visit.User)
                .Process<int, Score>((visit, key) =>
                {
                    key.State += Rules.Bonus;
                    key.Emit(new Score(key.Key, key.State));
                })
                .ToView("scores")
                .StartAsync("scores");
            await scores.PushAsync([new Visit("a"), new Visit("a"), new Visit("b")]);

            await from.WriteAsync(10);
            await MoveAsync();
            await using (var held = await cluster.Locks.AcquireAsync("released"))
                await fenced.WriteAsync("first", held.FencingToken);

            foreach (var what in new[] { "flight", "hotel", "car" })
                await cluster.Registers.Get<Guarded<int>>(Trips.TripSaga.StockOf(what, "Bern")).WriteAsync(new() { Value = 5 });
            var ended = await cluster.Sagas.StartAsync("TripSaga", "ended", new Trips.Trip { Traveller = "T", Destination = "Bern" });
            await ended.WaitAsync();
            await cluster.Sagas.StartAsync("TripWithApprovalSaga", "waits", new Trips.TripRequest
            {
                Traveller = "T",
                Destination = "Bern",
                DecideWithin = TimeSpan.FromDays(30_000),
                CoolingOff = TimeSpan.FromSeconds(1),
            });
        }

        await EventuallyAsync("totals", "1000 3010", TotalsAsync);
        await EventuallyAsync("scores", "a 10, a 5, b 5", ScoresAsync);
        await EventuallyAsync("ticks", "1", TicksAsync);
        await EventuallyAsync("saga", "Running", SagaAsync);
        Expect("view", "007", (await cluster.Sql.QueryAsync<string>($"SELECT code FROM early")).Single());
        Expect("pay", 20.75m, (await cluster.Sql.QueryAsync<decimal>($"SELECT sum(pay) FROM shifts")).Single());
        Expect("model", "bare", (await cluster.Models.PredictAsync("sheds", new { shed = "None" })).Label);
        Expect("ended saga", SagaState.Completed, (await cluster.Sagas.Get("ended").GetStatusAsync())!.State);
        Expect("moved", (9, 1), ((await from.ReadAsync()).Value, (await to.ReadAsync()).Value));

        if (step == "check")
        {
            await cluster.Sql.ExecuteAsync($"INSERT INTO sales VALUES (3001, 5, 100)");
            await EventuallyAsync("totals", "1000 3110", TotalsAsync);
            await cluster.Streams.Get("scores").PushAsync([new Visit("a")]);
            await EventuallyAsync("scores", "a 10, a 15, a 5, b 5", ScoresAsync);
            await cluster.Schedules.TriggerAsync("yearly");
            await EventuallyAsync("ticks", "2", TicksAsync);
            await cluster.Sagas.Get("waits").SignalAsync("approval", new Trips.Approval(true, "M"));
            await EventuallyAsync("saga", "Completed", SagaAsync);
            Expect("a used id", false, (await cluster.Sagas.StartAsync("TripSaga", "ended", new Trips.Trip())).IsNew);
            await MoveAsync();
            Expect("moved", (8, 2), ((await from.ReadAsync()).Value, (await to.ReadAsync()).Value));
            await using var held = await cluster.Locks.AcquireAsync("released");
            await fenced.WriteAsync("second", held.FencingToken); // throws if tokens began again
        }

        Task MoveAsync() => cluster.Transactions.RunAsync(async tx =>
        {
            tx.Write(from, (await tx.ReadAsync(from)).Value - 1);
            tx.Write(to, (await tx.ReadAsync(to)).Value + 1);
        });

        async Task<string> SagaAsync() => (await cluster.Sagas.Get("waits").GetStatusAsync())!.State.ToString();

        async Task<string> TicksAsync() => (await cluster.Sql.QueryAsync<string>($"SELECT count(*)::TEXT FROM ticks")).Single();

        async Task<string> TotalsAsync() =>
            (await cluster.Sql.QueryAsync<string>($"SELECT count(*) || ' ' || coalesce(sum(total), 0) FROM totals")).Single();

        async Task<string> ScoresAsync() => string.Join(
            ", ",
            (await cluster.Streams.ReadViewAsync<Score>("scores")).Select(s => $"{s.User} {s.Points}").Order(StringComparer.Ordinal));
    }
}

public static class Rules
{
    public static int Bonus = 1;
}

public record Visit(string User);

public record Score(string User, int Points);
