using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Streams.Rows;

[Collection(nameof(StreamSilos))]
public sealed class KeyedTableTests(StreamSilos silos)
{
    [LongestFact]
    public async Task Sink_IgnoresARepeatedEpoch_AndDeletesOnlyExpiredFiles()
    {
        var (services, token, sql) = (silos.Silos[0].Services, TestContext.Current.CancellationToken, silos.Client.Sql);
        var folder = Path.Combine(services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"]!, "tables", "upserted");
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await services.GetRequiredService<KeyedTables>().CreateAsync(
            "upserted", TableRecords.SchemaFor(typeof(Takings), [], null), deletionVectors: false, token);
        await using (var sink = Open())
        {
            Assert.Equal(0, await sink.LastPublishedAsync(token));
            await sink.PublishAsync(1, [new("stays", 0), new("stays", 1), new("goes", 1)], token);
            for (var epoch = 2; epoch < 13; epoch++)
                await sink.PublishAsync(epoch, [new("changes", epoch)], [new("goes", 1)], token);

            await sink.PublishAsync(12, [new("goes", 1)], token);
        }

        Assert.Equal("goes; stays", await sql.TextAsync("SELECT Shop FROM upserted AT (VERSION => 1)"));
        time.Advance(TimeSpan.FromHours(1));
        await using var later = Open();
        await later.PublishAsync(13, [new("changes", 13)], token);
        await Eventually.TrueAsync(() => Directory.GetFiles(folder, "*.parquet").Length == 2, "only the current files remain");
        Assert.Equal("changes,13; stays,1", await sql.TextAsync("SELECT Shop, Total::INT FROM upserted"));

        TableSink<Takings> Open() => ActivatorUtilities.CreateInstance<TableSink<Takings>>(
            services, new KeyedTableOutput<Takings>("upserted", ["Shop"]), new StreamOutput("upserts", 0),
            ActivatorUtilities.CreateInstance<KeyedTables>(services, time));
    }
}
