using System.Text.Json.Serialization;
using Cluster.Data;
using Cluster.Sql;
using Cluster.Tests.Streams;

namespace Cluster.Tests.Data;

/// <summary>Members, attributes and enums mean the same in all readers and writers.</summary>
[Collection(nameof(StreamSilos))]
public sealed class BinderTests(StreamSilos cluster) : IDisposable
{
    private const string Complete = @"1 AS ""Order #"", 25.5 AS balance, 3 AS visits, 4 AS rank, 'in_progress' AS state, 'x' AS secret";

    private readonly TemporaryFolder _folder = new();

    private enum State
    {
        InProgress,

        [JsonStringEnumMemberName("closed")]
        Done,
    }

    public static TheoryData<string> Readers { get; } = ["csv", "jsonl", "parquet", "sql"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterSql Sql => cluster.Client.Sql;

    private ClusterData Data => cluster.Client.Data;

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [MemberData(nameof(Readers))]
    public async Task Readers_FillEveryKindOfMember_AndKeepDefaults(string reader)
    {
        Assert.Equal("1 25.5 3 4 InProgress hidden - kg", await ReadAsync<Account>(reader, Complete));
        Assert.Equal("Sparse { Id = 1, Note = , Count = 5 }", await ReadAsync<Sparse>(reader, "1 AS id, 2 AS other"));
    }

    [LongTheory]
    [MemberData(nameof(Readers))]
    public async Task Readers_LeaveNothingAtZero(string reader)
    {
        await RefusedAsync("Balance", ReadAsync<Account>(reader, Complete.Replace("balance", "other")));
        await RefusedAsync("State", ReadAsync<Account>(reader, Complete.Replace("'in_progress'", "7")));
        await RefusedAsync("1e-40", ReadAsync<Optional>(reader, "1e-40 AS amount, 1 AS other"));
        await RefusedAsync(reader == "jsonl" ? "No field matches" : "Optional", ReadAsync<Optional>(reader, "1 AS a, 2 AS b"));
    }

    [LongFact]
    public async Task JsonLines_OfWhichOnlyALateOneHasTheField_AreRead()
    {
        var path = _folder.Write("late.jsonl", string.Concat(Enumerable.Repeat("{\"other\":12345678}\n", 150_000)) + "{\"amount\":1}\n");

        Assert.Equal(1, await Data.ReadJson<Optional>(path).Where(row => row.Amount != null).CountAsync(Token));
    }

    [LongFact]
    public async Task Writers_FollowTheAttributes_AndAnExistingTablesNames()
    {
        var table = $"t{Guid.NewGuid():N}";
        var (csv, json, parquet) = (_folder.File("a.csv"), _folder.File("a.jsonl"), _folder.File("a.parquet"));
        var orders = Data.ReadText(_folder.Write("one.txt", "x\n")).Select(line => new Order(1, State.Done, line));

        await Task.WhenAll(orders.WriteCsvAsync(csv, Token), orders.WriteJsonAsync(json, Token), orders.WriteParquetAsync(parquet, Token));
        await orders.Select(order => new { order.Id, order.State }).WriteTableAsync(table, cancellationToken: Token);
        await orders.WriteTableAsync(table, TableWriteMode.Append, cancellationToken: Token);

        foreach (var file in new[] { csv, json, parquet })
        {
            var written = await Sql.QueryAsync(SqlQuery.FromText($"FROM '{file}'"), Token);
            Assert.Equal(["order_no", "State"], written.Columns.Select(column => column.Name));
            Assert.Equal("closed", written.Rows[0][1]);
        }

        Assert.Equal([new(1, State.Done, null), new(1, State.Done, null)], await Data.ReadTable<Order>(table).ToListAsync(Token));
    }

    [LongFact]
    public Task Parquet_RoundsNoDecimalToZero() => RefusedAsync(
        "would round to 0",
        Data.ReadText(_folder.Write("one.txt", "x\n")).Select(_ => new Optional(0.00000000000000000012m))
            .WriteParquetAsync(_folder.File("a.parquet"), Token));

    private static async Task RefusedAsync(string reason, Task work) =>
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<ClusterException>(() => work)).Message, StringComparison.OrdinalIgnoreCase);

    private async Task<string> ReadAsync<T>(string reader, string values)
    {
        if (reader == "sql")
            return $"{Assert.Single(await Sql.QueryAsync<T>(SqlQuery.FromText($"SELECT {values}"), Token))}";

        var path = _folder.File($"{Guid.NewGuid():N}.{reader}");
        await Sql.ExecuteAsync(SqlQuery.FromText($"COPY (SELECT {values}) TO '{path}'"), Token);
        var rows = reader switch
        {
            "csv" => Data.ReadCsv<T>(path),
            "jsonl" => Data.ReadJson<T>(path),
            _ => Data.ReadParquet<T>(path),
        };
        return Assert.Single(await rows.Select(row => $"{row}").ToListAsync(Token));
    }

    private sealed record Sparse(int Id, string? Note, int Count = 5);

    private sealed record Optional(decimal? Amount);

    private sealed record Order([property: JsonPropertyName("order_no")] int Id, State State, [property: JsonIgnore] string? Secret);

    private sealed class Account
    {
#pragma warning disable CS0649 // Readers set it.
        public readonly int Visits;
#pragma warning restore CS0649

        [JsonPropertyName("Order #")]
        public int Id { get; set; }

        public decimal Balance { get; private set; }

        public State State { get; }

        [JsonIgnore]
        public string Secret { get; set; } = "hidden";

        public string? Note { get; set; }

        public string Unit { get; set; } = "kg";

        internal int Rank { get; set; }

        public override string ToString() =>
            FormattableString.Invariant($"{Id} {Balance:0.#} {Visits} {Rank} {State} {Secret} {Note ?? "-"} {Unit}");
    }
}
