using Cluster;
using static Checks;

/// <summary>What 0.3.0 stored: a table, a SQL stream, keyed state in uploaded code, a model and a waiting saga.</summary>
internal static class Release3
{
    public static async Task CheckAsync(ClusterClient cluster)
    {
        await EventuallyAsync("colours", "blue 133, green 1, red 67", ColoursAsync);
        await EventuallyAsync("alerts", "a", AlertsAsync);
        await EventuallyAsync("saga", "Running", SagaAsync);
        Expect("view", 101L, (await cluster.Sql.QueryAsync<long>($"SELECT count(*) FROM large")).Single());
        Expect("version 0", 200L, (await cluster.Sql.QueryAsync<long>($"SELECT count(*) FROM shapes AT (VERSION => 0)")).Single());
        Expect("model", "large", (await cluster.Models.PredictAsync("shapes", new { colour = "red", size = 180 })).Label);
        Expect("kept", 7, (await cluster.Registers.Get<int>("released/kept").ReadAsync()).Value);
        Expect("deleted", 0, (await cluster.Registers.Get<int>("released/deleted").ReadAsync()).Value);

        await cluster.Sql.ExecuteAsync($"INSERT INTO shapes (colour, size, kind) VALUES ('green', 1, 'small')");
        await EventuallyAsync("colours", "blue 133, green 2, red 67", ColoursAsync);
        await cluster.Streams.Get("alerts").PushAsync([new Login("b")]);
        await EventuallyAsync("alerts", "a, b", AlertsAsync);
        await cluster.Sagas.Get("waits").SignalAsync("approval", new Trips.Approval(true, "M"));
        await EventuallyAsync("saga", "Completed", SagaAsync);

        async Task<string> ColoursAsync() =>
            string.Join(", ", await cluster.Sql.QueryAsync<string>($"SELECT colour || ' ' || n FROM colours ORDER BY colour"));

        async Task<string> AlertsAsync() =>
            string.Join(", ", (await cluster.Streams.ReadViewAsync<Alert>("alerts")).Select(a => a.User).Order(StringComparer.Ordinal));

        async Task<string> SagaAsync() => (await cluster.Sagas.Get("waits").GetStatusAsync())!.State.ToString();
    }
}

public record Login(string User);

public record Alert(string User);
