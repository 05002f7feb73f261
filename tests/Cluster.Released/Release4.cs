using Cluster;
using static Checks;

/// <summary>What 0.4.0 stored: changed tables, a join of live tables, state with an enum, a model and a waiting saga.</summary>
internal static class Release4
{
    public static async Task CheckAsync(ClusterClient cluster)
    {
        await EventuallyAsync("totals", "c0 1305, c1 860, c2 880, c9 475", TotalsAsync);
        await EventuallyAsync("levels", "a Bronze, a Silver, b Bronze", LevelsAsync);
        await EventuallyAsync("saga", "Running", SagaAsync);
        Expect("people", 8L, (await cluster.Sql.QueryAsync<long>($"SELECT count(*) FROM people")).Single());
        Expect("version 0", 9L, (await cluster.Sql.QueryAsync<long>($"SELECT count(*) FROM people AT (VERSION => 0)")).Single());
        Expect("note", "moved", (await cluster.Sql.QueryAsync<string>($"SELECT note FROM people WHERE id = 7")).Single());
        Expect("model", "odd", (await cluster.Models.PredictAsync("codes", new { code = "P399" })).Label);
        Expect("standing", Level.Silver, (await cluster.Registers.Get<Standing>("released/standing").ReadAsync()).Value!.Level);

        // The new buyer meets orders that only the stream's stored state has.
        await cluster.Sql.ExecuteAsync($"INSERT INTO buyers VALUES (8, 'c9')");
        await EventuallyAsync("totals", "c0 1305, c1 860, c2 880, c9 960", TotalsAsync);
        await cluster.Streams.Get("levels").PushAsync([new Visit("a")]);
        await EventuallyAsync("levels", "a Bronze, a Gold, a Silver, b Bronze", LevelsAsync);
        await cluster.Sagas.Get("waits").SignalAsync("approval", new Trips.Approval(true, "M"));
        await EventuallyAsync("saga", "Completed", SagaAsync);

        async Task<string> SagaAsync() => (await cluster.Sagas.Get("waits").GetStatusAsync())!.State.ToString();

        async Task<string> TotalsAsync() =>
            string.Join(", ", await cluster.Sql.QueryAsync<string>($"SELECT city || ' ' || total FROM totals ORDER BY city"));

        async Task<string> LevelsAsync() => string.Join(
            ", ", (await cluster.Streams.ReadViewAsync<Award>("levels")).Select(a => $"{a.User} {a.Level}").Order(StringComparer.Ordinal));
    }
}

public enum Level
{
    None,
    Bronze,
    Silver,
    Gold,
}

[GenerateSerializer]
public record Standing(Level Level);

public record Award(string User, Level Level);
