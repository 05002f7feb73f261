using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cluster.Testing;
using Cluster.Tests.Sql;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;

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
