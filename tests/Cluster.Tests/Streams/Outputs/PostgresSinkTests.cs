using System.Text.Json.Serialization;
using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;

namespace Cluster.Tests.Streams.Outputs;

/// <summary>The sink writes each result to the table <c>t</c> exactly once, or reports why it cannot.</summary>
public sealed class PostgresSinkTests(PostgresForStreams server) : PostgresTestBase(server), IAsyncLifetime
{
    private const string Plain = "CREATE TABLE t (k text, n int);";
    private const string Epochs = "CREATE TABLE cluster_stream_epochs (output text PRIMARY KEY, epoch bigint NOT NULL);";

    public async ValueTask InitializeAsync() => await ExecuteAsync("DROP SCHEMA public CASCADE; CREATE SCHEMA public");

    public ValueTask DisposeAsync() => default;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Streams_OfTheSameNameInTwoClusters_BothWriteOnce(int format)
    {
        await ExecuteAsync(Plain);
        var (a, b) = (Output(format), Output(format));
        for (var repeat = 0; repeat < 2; repeat++)
        {
            await Sink<Row>(a).PublishAsync(9, [new("a", 9)]);
            await Sink<Row>(b).PublishAsync(1, [new("b", 1)]);
            await Sink<Row>(b).PublishAsync(9, [new("b", 9)]);
            await Sink<Row>(b).PublishAsync(12, [new("b", 12)]);
        }

        Assert.Equal("(a,9) (b,1) (b,12) (b,9)", await RowsAsync());
        Assert.Equal((9, 12), (await Sink<Row>(a).LastPublishedAsync(), await Sink<Row>(b).LastPublishedAsync()));
    }

    [Fact]
    public async Task Row_OfAnOlderSilo_GoesOnForItsStream_AndDropsNothingOfANewOne()
    {
        await ExecuteAsync(Plain + Epochs + "INSERT INTO cluster_stream_epochs VALUES ('s.0', 50)");
        var (stored, created) = (Sink<Row>(Output(0)), Sink<Row>(Output(1)));

        Assert.Equal(50, await created.LastPublishedAsync());
        await created.PublishAsync(3, [new("new", 3)]);
        await stored.PublishAsync(50, [new("old", 50)]);
        await stored.PublishAsync(51, [new("old", 51)]);

        Assert.Equal("(new,3) (old,51)", await RowsAsync());
        Assert.Equal(["51"], await QueryAsync("SELECT epoch::text FROM cluster_stream_epochs WHERE output = 's.0'"));
    }

    [Theory]
    [InlineData("DELETE FROM cluster_stream_epochs")]
    [InlineData("DELETE FROM cluster_stream_epochs WHERE output = 's.0'")]
    [InlineData("UPDATE cluster_stream_epochs SET epoch = 0")]
    public async Task Row_DeletedOrSetBack_DropsNothing(string change)
    {
        await ExecuteAsync(Plain);
        var sink = Sink<Row>(Output());
        await sink.PublishAsync(1, [new("a", 1)]);
        await ExecuteAsync(change);
        await sink.PublishAsync(2, [new("a", 2)]);
        await sink.PublishAsync(2, [new("a", 2)]);

        Assert.Equal("(a,1) (a,2)", await RowsAsync());
    }

    [Fact]
    public async Task User_WithoutCreate_GetsTheStatements_AndThenWrites()
    {
        await ExecuteAsync(Plain + "CREATE USER writer; GRANT USAGE ON SCHEMA public TO writer; GRANT INSERT ON t TO writer");
        var sink = new PostgresSink<Row>(new PostgresOutput<Row>(As("writer"), "t"), Output(), Configuration);

        var remedy = (await Assert.ThrowsAsync<ResultException>(sink.LastPublishedAsync)).Message;
        await ExecuteAsync(remedy[remedy.IndexOf("CREATE TABLE", StringComparison.Ordinal)..]);
        await sink.PublishAsync(1, [new("a", 1)]);

        Assert.Equal("(a,1)", await RowsAsync());
    }

    [Fact]
    public async Task Offsets_InTimestampColumns_BecomeUtc()
    {
        await ExecuteAsync("CREATE DOMAIN moment AS timestamp(0); CREATE TABLE t (at moment PRIMARY KEY, n int)");
        var (sink, at) = (Sink<Timed>(Output(), "at"), new DateTimeOffset(2024, 1, 2, 12, 0, 0, 100, TimeSpan.FromHours(2)));

        await sink.PublishAsync(1, [new(at, 1), new(at.ToUniversalTime(), 2), new(at.AddHours(1), 3)]);
        await sink.ChangeAsync(2, [], [new(at.AddHours(1), 3)]);

        Assert.Equal("(\"2024-01-02 10:00:00\",2)", await RowsAsync());
    }

    [Fact]
    public async Task Items_ThatTheServerNeverTakes_AreAllRefused_AndNothingIsPublished()
    {
        await ExecuteAsync("CREATE DOMAIN code AS varchar(3); CREATE DOMAIN tag AS code;"
            + "CREATE TABLE t (k tag NOT NULL, n smallint CHECK (n > 0) UNIQUE DEFERRABLE INITIALLY DEFERRED)");
        var sink = Sink<Row>(Output());
        Row[] items =
            [new("a", 1), new("long", 2), new("\0", 3), new("b", 70_000), new("c", 0), new(null, 4), new("\ud800", 5), new("d", 1)];

        var error = await Assert.ThrowsAsync<BadResultsException>(() => sink.PublishAsync(1, [.. items, new("e", 6)]));

        Assert.Equal([1, 2, 3, 4, 5, 6, 7], error.Refused.Keys.Order());
        Assert.Equal(("", 0), (await RowsAsync(), await sink.LastPublishedAsync()));
    }

    [Fact]
    public async Task Column_ThatNoItemFills_IsAFaultOfTheTable()
    {
        await ExecuteAsync("CREATE TABLE t (k text, n int, other int NOT NULL)");

        var error = await Assert.ThrowsAsync<ResultException>(() => Sink<Row>(Output()).PublishAsync(1, [new("a", 1)]));

        Assert.Contains("other", error.Message);
    }

    [Fact]
    public async Task RemovedKeys_ThatNoItemHas_AreDeleted()
    {
        await ExecuteAsync("CREATE TABLE t (k varchar(3) UNIQUE, n int, id serial)");
        var sink = Sink<Row>(Output(), "k");
        await sink.PublishAsync(1, [new("a", 1), new("b", 1), new("ccc", 1), new(null, 1)]);

        await sink.ChangeAsync(2, [new("a", 2), new(null, 2)], [new("a", 1), new("b", 1), new("cccc", 1), new("\0", 1), new(null, 1)]);
        await sink.ChangeAsync(2, [], [new("a", 2)]);

        Assert.Equal("(,2,6) (a,2,1) (ccc,1,3)", await RowsAsync());
    }

    [Fact]
    public async Task Columns_WidenedBetweenEpochs_AreNotRoundedToTheirOldTypes()
    {
        await ExecuteAsync("CREATE TABLE t (k numeric(5, 2) PRIMARY KEY, n real)");
        var sink = Sink<Rate>(Output(), "k");
        await sink.PublishAsync(1, [new(1.25m, 1)]);
        await ExecuteAsync("ALTER TABLE t ALTER k TYPE numeric, ALTER n TYPE float8");

        await sink.PublishAsync(2, [new(1.254m, 1), new(2, 0.123456789012)]);
        await sink.ChangeAsync(3, [], [new(1.254m, 1)]);

        Assert.Equal("(1.25,1) (2,0.123456789012)", await RowsAsync());
    }

    [Fact]
    public async Task RemovedKey_OutOfRange_IsIgnored_ButAReferencedRowIsNot()
    {
        await ExecuteAsync("CREATE TABLE t (k text, n smallint PRIMARY KEY); CREATE TABLE r (n smallint REFERENCES t)");
        var sink = Sink<Row>(Output(), "n");
        await sink.PublishAsync(1, [new("a", 1), new("b", 2)]);
        await ExecuteAsync("INSERT INTO r VALUES (2)");

        await sink.ChangeAsync(2, [], [new("x", 70_000), new("a", 1)]);
        await Assert.ThrowsAsync<ResultException>(() => sink.ChangeAsync(3, [], [new("b", 2)]));

        Assert.Equal("(b,2)", await RowsAsync());
    }

    [Theory]
    [InlineData("UserId")]
    [InlineData("user_id", "Order")]
    public async Task MissingTable_CreatedAsTheErrorSays_TakesTheItems(params string[] keys)
    {
        var sink = Sink<Basket>(Output(), keys);
        var remedy = (await Assert.ThrowsAsync<ResultException>(sink.LastPublishedAsync)).Message;
        await ExecuteAsync(remedy[remedy.IndexOf("CREATE TABLE", StringComparison.Ordinal)..]);

        await sink.PublishAsync(1, [new(1, "a", [], new("k", 1))]);
        await sink.PublishAsync(2, [new(1, "a", ["x", "y"], new("k", 2))]);

        Assert.Equal(["y2"], await QueryAsync("SELECT tags[2] || (last ->> 'N') FROM t"));
    }

    [Theory]
    [InlineData("tags text, last jsonb", "Tags")]
    [InlineData("tags text[], last text", "Last")]
    public async Task NestedProperty_ForAPlainColumn_IsAFaultOfTheTable(string columns, string property)
    {
        await ExecuteAsync($"CREATE TABLE t (user_id int, \"order\" text, {columns})");

        var error = await Assert.ThrowsAsync<ResultException>(Sink<Basket>(Output()).LastPublishedAsync);

        Assert.Contains(property, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Elements_GetLabelsThatWereAddedLater_AndUtcTimes()
    {
        await ExecuteAsync("CREATE TYPE weekday AS ENUM ('monday'); CREATE TABLE t (days weekday[], times timestamp[])");
        var sink = Sink<Schedule>(Output());
        await sink.PublishAsync(1, [new([DayOfWeek.Monday], [])]);
        await ExecuteAsync("ALTER TYPE weekday ADD VALUE 'friday'");

        await sink.PublishAsync(2, [new([DayOfWeek.Friday], [new(2024, 1, 2, 12, 0, 0, TimeSpan.FromHours(2))])]);

        Assert.Equal(["monday", "friday 2024-01-02 10:00:00"], await QueryAsync("SELECT concat_ws(' ', days[1], times[1]) FROM t"));
    }

    [LongFact]
    public async Task Timestamps_KeepInfinity_AndTheOffsetsOfStrings()
    {
        await ExecuteAsync("CREATE TABLE t (until timestamp, expires timestamptz, times timestamp[])");

        await Sink<Validity>(Output()).PublishAsync(1, [new(DateTime.MaxValue, DateTimeOffset.MaxValue, ["2024-01-02 12:00+02"])]);

        Assert.Equal(["infinity infinity 2024-01-02 10:00:00"], await QueryAsync("SELECT concat_ws(' ', until, expires, times[1]) FROM t"));
    }

    [LongFact]
    public async Task ComputedProperties_FillTheirColumns_UnlessTheServerDoes()
    {
        await ExecuteAsync("CREATE TYPE part AS (n int, twice int); "
            + "CREATE TABLE t (n int, twice int, next int GENERATED ALWAYS AS (n + 100) STORED, half part)");

        await Sink<Number>(Output()).PublishAsync(1, [new(6)]);

        Assert.Equal("(6,12,106,\"(3,6)\")", await RowsAsync());
    }

    [Fact]
    public async Task Values_AreRoundedToTheirScale_ButLoseNothingElse()
    {
        await ExecuteAsync("CREATE TABLE t (amount numeric(10, 2), quantity int, day date)");
        var (sink, day) = (Sink<Paid>(Output()), new DateTime(2026, 1, 31));
        Paid[] kept = [new(1.005m, 2, day), new(0.005m, 0, day), new(0, 0, day)];

        var error = await Assert.ThrowsAsync<BadResultsException>(() =>
            sink.PublishAsync(1, [new(-0.004m, 2, day), new(1, 2.5, day), new(1, 2, day.AddMinutes(30)), .. kept]));
        await sink.PublishAsync(1, kept);

        Assert.Equal([0, 1, 2], error.Refused.Keys.Order());
        Assert.Equal("(0.00,0,2026-01-31) (0.01,0,2026-01-31) (1.01,2,2026-01-31)", await RowsAsync());
    }

    [Theory]
    [InlineData("order_no")]
    [InlineData("id")]
    public async Task Attributes_NameAndOmitColumns(string column)
    {
        await ExecuteAsync($"CREATE TABLE t ({column} int)");

        await Sink<Annotated>(Output()).PublishAsync(1, [new(7, "secret")]);

        Assert.Equal("(7)", await RowsAsync());
    }

    private static StreamOutput Output(int format = 1) => new("s", 0, Guid.NewGuid(), format);

    private PostgresSink<T> Sink<T>(StreamOutput output, params string[] keys) => new(new("shop", "t", keys), output, Configuration);

    private async Task<string> RowsAsync() => string.Join(' ', (await QueryAsync("SELECT t::text FROM t")).Order(StringComparer.Ordinal));

    private sealed record Row(string? K, int N);

    private sealed record Paid(decimal Amount, double Quantity, DateTime Day);

    private sealed record Annotated([property: JsonPropertyName("order_no")] int Id, [property: JsonIgnore] string Secret);

    private sealed record Rate(decimal K, double N);

    private sealed record Basket(int UserId, string? Order, string[] Tags, Row Last);

    private sealed record Schedule(DayOfWeek[] Days, DateTimeOffset[] Times);

    private sealed record Validity(DateTime Until, DateTimeOffset Expires, string[] Times);

    private sealed record Number(int N)
    {
        public int Twice => 2 * N;

        public int Next => N + 1;

        public Number Half => new(N / 2);
    }

    private sealed record Timed(DateTimeOffset At, int N);
}
