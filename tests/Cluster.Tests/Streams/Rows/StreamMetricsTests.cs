using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cluster.Testing;
using Cluster.Tests.Sql;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Cluster.Tests.Streams.Rows;

public sealed class StreamMetricsTests(PostgresForStreams server) : PostgresTestBase(server)
{
    private const string Log = "cluster.stream.retained_log shop";

    private readonly ConcurrentDictionary<string, IMeterFactory> _meters = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Gauges_OfEverySilo_StayRight_WhileEachIsKilledInTurn_AndEndWithTheirSubject()
    {
        await using var cluster = await LocalCluster.StartAsync(options => (options.Silos, options.ConfigureSilo) = (3, Configure), Token);
        var (sql, schedules) = (cluster.Client.Sql, cluster.Client.Schedules);
        Task ShowAsync(Func<Dictionary<string, double>, bool> isRight) =>
            Task.WhenAll(cluster.Silos.Select(silo => Eventually.GivesAsync(() => Task.FromResult(Read(silo)), isRight)));
        await ExecuteAsync("CREATE TABLE parts (id int PRIMARY KEY); CREATE TABLE gone (id int PRIMARY KEY)");
        await sql.RunAsync("CREATE STREAM shop MIRROR follow_postgres('shop', 'parts'), follow_postgres('shop', 'gone')");
        await ShowAsync(gauges => gauges.GetValueOrDefault("cluster.stream.copies shop following") == 2
            && gauges["cluster.stream.state shop running"] == 1 && gauges.ContainsKey("cluster.stream.lag shop"));

        await ExecuteAsync("DROP TABLE gone");
        await ShowAsync(gauges => gauges["cluster.stream.copies shop stopped"] == 1);
        await sql.RunAsync("ALTER STREAM shop STOP");
        await ExecuteAsync("SELECT pg_logical_emit_message(false, 'filler', repeat('x', 20000000))");
        await schedules.SetAsync(new("job", "0 0 29 2 *") { Sql = "DELETE FROM missing" }, Token);
        await schedules.TriggerAsync("job", Token);
        await ShowAsync(IsTroubled);
        foreach (var silo in cluster.Silos)
        {
            await cluster.KillSiloAsync(silo);
            await ShowAsync(IsTroubled);
            await cluster.StartSiloAsync(silo, Token);
            await ShowAsync(IsTroubled);
        }

        await sql.RunAsync("ALTER STREAM shop START");
        await sql.RunAsync("CREATE TABLE missing (id INT)");
        await schedules.TriggerAsync("job", Token);
        await ShowAsync(gauges => gauges.GetValueOrDefault("cluster.stream.state shop running") == 1
            && gauges.GetValueOrDefault("cluster.schedule.last_success_timestamp job") > 0 && gauges["cluster.schedule.failed job"] == 0);

        await sql.RunAsync("DROP STREAM shop");
        await schedules.DeleteAsync("job", Token);
        await ShowAsync(gauges => gauges.Count == 0);

        static bool IsTroubled(Dictionary<string, double> gauges) => gauges.GetValueOrDefault(Log) >= 20_000_000
            && gauges["cluster.stream.state shop stopped"] == 1 && gauges["cluster.stream.copies shop stopped"] == 1
            && gauges.GetValueOrDefault("cluster.schedule.failed job") == 1;
    }

    [LongestFact]
    public async Task Lag_WhileASinkHangsWithoutAnError_Grows()
    {
        using var folder = new TemporaryFolder();
        await using var cluster = await LocalCluster.StartAsync(options => (options.Silos, options.ConfigureSilo) = (1, Configure), Token);
        Task ShowAsync(Func<Dictionary<string, double>, bool> isRight) =>
            Eventually.GivesAsync(() => Task.FromResult(Read(cluster.Silos[0])), isRight);
        await ExecuteAsync("CREATE TABLE lines (line text)");
        var log = folder.Write("1.log", "a\n");
        await cluster.Client.Sql.RunAsync($"CREATE STREAM hung INTO POSTGRES('shop', 'lines') AS FROM follow('{log}')");
        await Eventually.GivesAsync(() => QueryAsync("SELECT line FROM lines"), lines => lines.Contains("a"));
        await using var blocker = new NpgsqlConnection(As("postgres"));
        await blocker.OpenAsync(Token);
        await using var block = new NpgsqlCommand("BEGIN; LOCK lines IN SHARE MODE", blocker);
        await block.ExecuteNonQueryAsync(Token);

        await File.AppendAllTextAsync(log, "b\n", Token);

        await ShowAsync(gauges => gauges.GetValueOrDefault("cluster.stream.lag hung") > 5);
        await blocker.CloseAsync();
        await ShowAsync(gauges => gauges["cluster.stream.lag hung"] == 0);
    }

    private void Configure(ISiloBuilder silo)
    {
        (silo.Configuration["Cluster:Sql:Worker"], silo.Configuration["ConnectionStrings:shop"]) = (QueryFiles.Worker, As("postgres"));
        silo.AddStartupTask((services, _) => Task.FromResult(
            _meters[services.GetRequiredService<ILocalSiloDetails>().Name] = services.GetRequiredService<IMeterFactory>()));
    }

    /// <summary>Returns the gauges of one silo, by their name and the values of their labels.</summary>
    private Dictionary<string, double> Read(string silo)
    {
        var gauges = new Dictionary<string, double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name is "Cluster.Streams" or "Cluster.Schedules" && instrument.Meter.Scope == _meters[silo])
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags.ToArray()));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags.ToArray()));
        listener.Start();
        listener.RecordObservableInstruments();
        return gauges;

        void Add(Instrument instrument, double value, KeyValuePair<string, object?>[] tags) =>
            gauges.Add($"{instrument.Name} {string.Join(' ', tags.Select(tag => tag.Value))}", value);
    }
}
