using System.Globalization;
using System.Text.Json;
using Cluster.Data;

namespace Cluster.Referees;

/// <summary>pyarrow and DuckDB read the Parquet files that pipelines write.</summary>
public sealed class ParquetWritingTests(RefereedCluster cluster) : IDisposable
{
    /// <summary>Compares each value with its text, then lets both readers filter each column by some of its values.</summary>
    private const string Referee = """
        import datetime as dt, decimal, duckdb, json, math, operator, struct, sys, uuid
        import pyarrow as pa, pyarrow.compute as pc, pyarrow.parquet as pq
        path = sys.argv[1]
        table = pq.read_table(path)
        texts = json.load(open(sys.argv[2]))
        parsers = dict(
            Flag=lambda text: text == "True", Ratio=lambda text: struct.unpack("f", struct.pack("f", float(text)))[0], Weight=float,
            Price=decimal.Decimal, Text=str, Letter=str, Kind=str, Key=uuid.UUID, Day=dt.date.fromisoformat,
            Time=dt.time.fromisoformat, At=dt.datetime.fromisoformat, Zoned=dt.datetime.fromisoformat)
        is_nan = lambda value: isinstance(value, float) and math.isnan(value)
        plain = lambda values: ["NaN" if is_nan(value) else value for value in values]
        engine = duckdb.connect()
        engine.execute("SET TimeZone = 'UTC'")
        filters = 0
        for name in table.column_names:
            right = [None if row[name] is None else parsers.get(name, int)(row[name]) for row in texts]
            assert plain(table[name].to_pylist()) == plain(right), f"pyarrow reads other values of {name}"
            read = engine.execute(f'SELECT "{name}" FROM read_parquet(?)', [path]).to_arrow_table()[name].to_pylist()
            assert plain(uuid.UUID(value) if name == "Key" and value else value for value in read) == plain(right), f"DuckDB: {name}"
            known = sorted(value for value in right if value is not None and not is_nan(value))
            for value in {known[0], known[len(known) // 2], known[-1]} if known else []:
                for sign, holds in ("=", operator.eq), (">=", operator.ge), ("<", operator.lt):
                    count = sum(holds(other, value) for other in known)
                    # DuckDB sorts NaN after all numbers.
                    above = sum(map(is_nan, right)) if sign == ">=" else 0
                    found = engine.execute(f'SELECT count(*) FROM read_parquet(?) WHERE "{name}" {sign} ?', [path, value]).fetchone()[0]
                    assert found == count + above, f"DuckDB finds {found} rows with {name} {sign} {value!r}, not {count + above}"
                    if name != "Key":
                        where = holds(pc.field(name), pa.scalar(value, table[name].type))
                        found = pq.read_table(path, columns=[name], filters=where).num_rows
                        assert found == count, f"pyarrow finds {found} rows with {name} {sign} {value!r}, not {count}"
                    filters += 1
        print(filters)
        """;

    private static readonly string[] Texts = ["", " a ", "Köln", "z", "\uFF5E", "\U0001F600", "=1+1", "line\nbreak"];
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 70)]
    [InlineData(3, 700)]
    public async Task RandomRecords_OfEveryColumnType_ComeBack_AlsoUnderFilters(int seed, int rows)
    {
        var seeds = Enumerable.Range(seed * 1000, rows).ToList();
        var right = seeds.ConvertAll(Record.Of);
        var path = await WriteAsync((await NumbersAsync(seeds)).Select(number => Record.Of(number)));
        await File.WriteAllTextAsync(_folder.File("right.json"), JsonSerializer.Serialize(right.Select(AsText)), Token);

        var filters = await Python.RunAsync(Referee, path, _folder.File("right.json"));

        Assert.InRange(filters.GetInt32(), 50, 200);
        Assert.Equal(right, await cluster.Client.Data.ReadParquet<Record>(path).ToListAsync(Token));
    }

    [Fact]
    public async Task Prices_CanBeMultipliedInSql()
    {
        var path = await WriteAsync((await NumbersAsync([1999])).Select(cents => new { Amount = cents / 100m }));

        var products = await cluster.Client.Sql.QueryAsync<(decimal, decimal)>(
            $"SELECT amount * amount, amount * amount * amount FROM read_parquet({path})", Token);

        Assert.Equal((399.6001m, 7988.005999m), products.Single());
    }

    [Fact]
    public async Task Decimal_WithMorePlacesInALateRowGroup_KeepsThem()
    {
        var path = await WriteAsync((await NumbersAsync(Enumerable.Range(1, 130_000))).Select(number => new
        {
            Amount = number == 130_000 ? 0.000_000_001m : 19.99m,
            Note = number % 2 == 0 ? null : "odd",
            At = DateTime.UnixEpoch.AddYears(54).AddMinutes(number),
        }));

        var read = await Python.RunAsync(
            """
            import duckdb, json, sys, pyarrow.parquet as pq
            late = "SELECT count(*) FROM read_parquet($1) t WHERE t.at >= '2024-03-30'"
            row = duckdb.execute(f"SELECT sum(amount), count(note), ({late}) FROM read_parquet($1)", sys.argv[1:]).fetchone()
            print(json.dumps(" ".join(map(str, [pq.ParquetFile(sys.argv[1]).num_row_groups, *row]))))
            """,
            path);

        Assert.Equal("2 2598680.010000001 65000 1841", read.GetString());
    }

    [Fact]
    public async Task Decimals_ThatExceed38DigitsTogether_AreRefused()
    {
        var numbers = (await NumbersAsync([1, 2])).Select(number => new { Amount = number == 1 ? decimal.MaxValue : 1m / 3 });

        var error = await Assert.ThrowsAsync<JobFailedException>(() => WriteAsync(numbers));

        Assert.Contains($"Amount has the value {decimal.MaxValue} and one with 18 places", error.Message, StringComparison.Ordinal);
    }

    private static Dictionary<string, string?> AsText(Record record) => typeof(Record).GetProperties().ToDictionary(
        property => property.Name,
        property => property.GetValue(record) switch
        {
            null => null,
            IFormattable time and (DateTime or DateTimeOffset or DateOnly or TimeOnly) => time.ToString("O", CultureInfo.InvariantCulture),
            var value => Convert.ToString(value, CultureInfo.InvariantCulture),
        });

    private async Task<Dataset<int>> NumbersAsync(IEnumerable<int> numbers)
    {
        var path = _folder.File("numbers.txt");
        await File.WriteAllLinesAsync(path, numbers.Select(number => number.ToString(CultureInfo.InvariantCulture)), Token);
        return cluster.Client.Data.ReadText(path).Select(line => int.Parse(line, CultureInfo.InvariantCulture));
    }

    private async Task<string> WriteAsync<T>(Dataset<T> items)
    {
        var path = _folder.File("written.parquet");
        await items.WriteParquetAsync(path, Token);
        return path;
    }

    private sealed record Record(
        bool Flag, byte Byte, sbyte Signed, short Short, ushort? Port, int Int, uint Unsigned, long? Long, ulong Huge, float Ratio,
        double? Weight, decimal? Price, string? Text, char Letter, DayOfWeek? Kind, Guid Key, DateOnly Day, TimeOnly? Time, DateTime At,
        DateTimeOffset? Zoned, int? Never)
    {
        public static Record Of(int seed)
        {
            var random = new Random(seed);
            var key = new byte[16];
            random.NextBytes(key);
            return new Record(
                random.Next(2) == 0,
                (byte)Bits(),
                (sbyte)Bits(),
                (short)Bits(),
                Maybe((ushort)Bits()),
                (int)Bits(),
                (uint)Bits(),
                Maybe(Bits()),
                (ulong)Bits(),
                random.Next(-1000, 1000) / 8f,
                Maybe(random.Next(20) switch { 0 => double.NaN, 1 => double.NegativeInfinity, _ => random.NextDouble() - 0.5 }),
                Maybe(Bits() / 1000 * new decimal(1, 0, 0, isNegative: false, (byte)random.Next(12))),
                random.Next(5) == 0 ? null : Texts[random.Next(Texts.Length)],
                (char)random.Next('a', 'ÿ'),
                Maybe((DayOfWeek)random.Next(7)),
                new Guid(key),
                DateOnly.FromDateTime(Moment()),
                Maybe(TimeOnly.FromDateTime(Moment())),
                Moment(),
                Maybe(new DateTimeOffset(Moment(), TimeSpan.FromHours(random.Next(-12, 13)))),
                null);

            long Bits() => random.NextInt64(long.MinValue, long.MaxValue);

            DateTime Moment() => new DateTime(1900, 1, 1).AddTicks(10 * random.NextInt64(200 * 365 * TimeSpan.MicrosecondsPerDay));

            TValue? Maybe<TValue>(TValue value)
                where TValue : struct => random.Next(5) == 0 ? null : value;
        }
    }
}
