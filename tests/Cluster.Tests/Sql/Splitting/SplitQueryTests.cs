using Cluster.Tests.Cli;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>A split query returns the same result as a single DuckDB. A query that cannot be split runs on one silo.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class SplitQueryTests(SplittingCluster cluster)
{
    private readonly SplitAndWhole _both = new(cluster);

    [LongTheory]
    // Rows, with and without an order.
    [InlineData("SELECT id, carrier, price FROM 'trips/*.parquet' WHERE distance > 1000")]
    [InlineData("SELECT * FROM 'trips/*.parquet' WHERE delay > 60 ORDER BY id", true)]
    [InlineData("SELECT id, price AS p FROM 'trips' ORDER BY price DESC NULLS LAST, id LIMIT 20", true)]
    [InlineData("SELECT id FROM 'trips' ORDER BY price NULLS FIRST, id LIMIT 20 OFFSET 30", true)]
    [InlineData("SELECT id, day FROM 'trips' ORDER BY delay * distance, hours, lower(carrier), id LIMIT 30", true)]
    [InlineData("SELECT -id AS id FROM 'trips' ORDER BY id LIMIT 3", true)]
    [InlineData("SELECT -id AS id FROM 'trips' ORDER BY id + 0 LIMIT 3", true)]
    [InlineData("SELECT -id AS other FROM 'trips' ORDER BY other + 0 LIMIT 3", true)]
    [InlineData("SELECT id % 7, id % 5 FROM 'trips' ORDER BY ALL LIMIT 100", true)]
    [InlineData("SELECT id, unnest(tags) AS tag FROM 'trips' ORDER BY id, tag", true)]
    [InlineData("SELECT id FROM 'trips' WHERE price IS NULL ORDER BY id OFFSET 100", true)]
    [InlineData("SELECT * EXCLUDE (tags), tags[1] AS \"my \"\"tag\"\"\" FROM 'trips/1.parquet' ORDER BY 1 DESC LIMIT 5", true)]
    [InlineData("SELECT DISTINCT carrier, is_late FROM 'trips'")]
    [InlineData("SELECT DISTINCT carrier FROM 'trips' ORDER BY carrier LIMIT 3", true)]
    [InlineData("SELECT DISTINCT abs(delay) FROM 'trips' JOIN 'airports.csv' ON origin = iata ORDER BY ALL LIMIT 8 OFFSET 10", true)]
    [InlineData("SELECT DISTINCT day, price > 5 AS dear FROM 'trips' ORDER BY dear DESC, 1 LIMIT 10 OFFSET 4", true)]
    // Aggregates.
    [InlineData("SELECT count(*), count(price), sum(price), avg(price), min(day), max(day), sum(big), sum(hours), avg(delay) FROM 'trips'")]
    [InlineData("SELECT count(*), sum(price), max(price), avg(price), bool_and(is_late), bit_xor(id) FROM 'trips' WHERE id < 0")]
    [InlineData("SELECT carrier, count(*) AS n, sum(price) AS total FROM 'trips' GROUP BY carrier ORDER BY total DESC", true)]
    [InlineData("SELECT carrier, is_late, count(*) FROM 'trips' GROUP BY ALL")]
    [InlineData("SELECT carrier FROM 'trips' GROUP BY carrier")]
    [InlineData(
        "SELECT date_trunc('month', day) AS month, sum(delay) / count(*) AS mean, max(tags) FROM 'trips' GROUP BY month HAVING "
        + "mean > 1 ORDER BY month",
        true)]
    [InlineData("SELECT upper(carrier) AS carrier, count(*) AS n FROM 'trips' GROUP BY carrier ORDER BY n, 1", true)]
    [InlineData("SELECT upper(carrier) AS c, count(*) AS n FROM 'trips' GROUP BY c ORDER BY n, 1", true)]
    [InlineData(
        "SELECT sum(price) FILTER (WHERE is_late) AS late, count(*) FILTER (is_late IS NULL) AS n, n * 2 AS twice FROM (SELECT * FROM "
        + "'trips') GROUP BY ()")]
    [InlineData("SELECT count(*) AS n, n * 2 AS twice, sum(id) // n FROM 'trips'")]
    [InlineData("SELECT t.carrier, round(avg(t.hours), 3) FROM 'trips' t GROUP BY carrier")]
    [InlineData(
        "SELECT day % 2, carrier || '!', count(*) FROM (SELECT *, id % 10 AS day FROM (SELECT * EXCLUDE (day) FROM 'trips')) GROUP BY day "
        + "% 2, carrier ORDER BY ALL",
        true)]
    [InlineData(
        "SELECT origin, min(price), max(price) FROM 'trips' GROUP BY origin HAVING count(*) > 280 AND min(price) IS NOT NULL ORDER BY "
        + "max(price) - min(price), origin LIMIT 7",
        true)]
    [InlineData("SELECT CASE WHEN delay > 0 THEN 'late' ELSE 'early' END AS kind, count(*) FROM 'trips' GROUP BY kind")]
    [InlineData("SELECT DISTINCT count(*) % 10 FROM 'trips' GROUP BY origin")]
    [InlineData(
        "SELECT carrier, count(DISTINCT origin), count(*), sum(DISTINCT delay), sum(delay), count(DISTINCT day) AS days FROM 'trips' GROUP "
        + "BY carrier HAVING days > 5 ORDER BY days DESC, 1",
        true)]
    [InlineData("SELECT count(DISTINCT origin), avg(DISTINCT price), count(*), count_if(is_late), sum(price) FROM 'trips' WHERE id < 0")]
    [InlineData(
        "SELECT count(*), current_date - max(day) > 1 FROM 'trips' WHERE current_timestamp > TIMESTAMPTZ '2020-01-01 00:00:00+00' AND day "
        + "< today() AND now() = now()")]
    // Aggregates that need all values, grouping sets, and groups that are merged on several silos.
    [InlineData(
        "SELECT carrier, median(delay), count(*), quantile_cont(price, [0.25, 0.5]), count(DISTINCT origin) FILTER (is_late) FROM "
        + "'trips' GROUP BY carrier")]
    [InlineData(
        "SELECT origin, string_agg(id::VARCHAR, ',' ORDER BY id) FROM 'trips' WHERE delay > 100 GROUP BY origin HAVING median(delay) > "
        + "110 ORDER BY 1 LIMIT 5",
        true)]
    [InlineData("SELECT carrier, is_late, count(*), sum(price), count(DISTINCT origin) FROM 'trips' GROUP BY ROLLUP (carrier, is_late)")]
    [InlineData("SELECT carrier, grouping(is_late, carrier), count(*) FROM 'trips' GROUP BY CUBE (carrier, is_late)")]
    [InlineData(
        "SELECT id % 3001 AS part, count(*) AS n, sum(price) AS total FROM 'trips' GROUP BY part HAVING n > 1 ORDER BY total DESC, "
        + "part LIMIT 20 OFFSET 7",
        true)]
    // Window functions.
    [InlineData(
        "SELECT * EXCLUDE (tags), sum(delay) OVER w AS s FROM 'trips' WINDOW w AS (PARTITION BY carrier, day ORDER BY id ROWS BETWEEN 2 "
        + "PRECEDING AND CURRENT ROW) ORDER BY id LIMIT 50",
        true)]
    [InlineData(
        "SELECT id, delay - avg(delay) OVER (PARTITION BY t.origin) AS more, state FROM 'trips' t JOIN 'airports.csv' ON origin = iata "
        + "QUALIFY rank() OVER (PARTITION BY origin ORDER BY id) < 3 AND more > 0")]
    // Joins, subqueries and CTEs.
    [InlineData(
        "SELECT state, count(*) AS n, avg(price) FROM 'trips' JOIN 'airports.csv' ON origin = iata GROUP BY state ORDER BY n DESC, state",
        true)]
    [InlineData(
        "SELECT trips.id, city FROM 'trips/*.parquet' trips LEFT JOIN 'airports.csv' a ON trips.origin = a.iata WHERE trips.id % 100 = 0")]
    [InlineData("SELECT count(*), count(id) FROM 'airports.csv' RIGHT JOIN 'trips' ON origin = iata")]
    [InlineData("SELECT count(*) FROM 'trips' SEMI JOIN 'airports.csv' ON origin = iata AND state = 'TX'")]
    [InlineData("SELECT city, count(*) FROM 'trips' JOIN (SELECT iata AS origin, city FROM 'airports.csv') USING (origin) GROUP BY city")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE price > (SELECT avg(price) FROM 'trips')")]
    [InlineData("SELECT id FROM 'trips' t WHERE delay = (SELECT max(delay) FROM 'trips' u WHERE u.day = t.day)")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE origin IN (SELECT iata FROM 'airports.csv' WHERE state = 'TX')")]
    [InlineData(
        "WITH late AS (SELECT *, delay / 60 AS hour FROM 'trips' WHERE delay > 0) SELECT hour::INT AS h, count(*) FROM late GROUP BY h")]
    [InlineData("WITH a AS (SELECT id, price FROM 'trips'), b(x, y) AS (SELECT * FROM a WHERE id > 5) SELECT sum(x), sum(y) FROM b")]
    [InlineData("WITH a AS (SELECT avg(price) AS mean FROM 'trips') SELECT count(*) FROM 'trips', a WHERE price > mean")]
    // Tables that are partitioned by the join key.
    [InlineData(
        "SELECT a.carrier, count(*), sum(b.delay) FROM 'trips' a JOIN 'trips/*.parquet' b ON a.id = b.id WHERE a.delay > "
        + "3 GROUP BY a.carrier")]
    [InlineData(
        "SELECT * FROM 'trips' JOIN (SELECT iata FROM 'airports.csv') ON origin = iata JOIN read_parquet('trips/*.parquet') again USING "
        + "(id) WHERE again.price > 100")]
    [InlineData("SELECT state, count(id), max(price) FROM 'airports.csv' LEFT JOIN 'trips' ON origin = iata AND delay > 20 GROUP BY state")]
    [InlineData("SELECT iata, id FROM 'airports.csv' FULL JOIN 'trips' ON origin = iata WHERE id IS NULL OR iata IS NULL")]
    [InlineData("SELECT city FROM 'airports.csv' ANTI JOIN 'trips' ON origin = iata")]
    // Nested queries.
    [InlineData("SELECT count(*), max(n) FROM (SELECT origin, count(*) AS n FROM 'trips' GROUP BY origin)")]
    [InlineData(
        "WITH best AS (SELECT origin, max(price) AS top FROM 'trips' GROUP BY origin) SELECT city, top FROM best JOIN 'airports.csv' ON "
        + "origin = iata WHERE top = (SELECT max(top) FROM best)")]
    // Expressions that change when DuckDB prints a syntax tree, or when two numbers are added before rounding.
    [InlineData("SELECT count(*), sum(id + 1e2) FROM 'trips' WHERE (id % 4 + 0.5e0)::INT = 2")]
    [InlineData("SELECT id FROM 'trips' ORDER BY id LIMIT 1.5 OFFSET 1.5", true)]
    [InlineData("SELECT is_late IS TRUE, id * 1e0, tags[:1]::VARCHAR FROM 'trips' WHERE id % 500 = 0")]
    [InlineData("SELECT max(n) * 1e0, now() IS NULL FROM (SELECT origin, count(*) AS n FROM 'trips' GROUP BY origin)")]
    [InlineData("SELECT id % 7 AS g, avg(0.1 + id * 0) = 0.1, avg(-0.07 + id * 0) = -0.07 FROM 'trips' WHERE id < 23 GROUP BY g")]
    // Names whose meaning depends on the scope.
    [InlineData("SELECT day AS today FROM 'trips' WHERE today < DATE '2001-02-01' ORDER BY today DESC LIMIT 5", true)]
    [InlineData("SELECT max(d) FROM (SELECT now AS d FROM (SELECT day AS now FROM 'trips'))")]
    [InlineData("WITH b(delay, id) AS (SELECT id, delay FROM 'trips') SELECT sum(x), sum(id) FROM b t(x)")]
    [InlineData("SELECT id, price / (SELECT sum(price) FROM 'trips') FROM 'trips' WHERE id < 50")]
    // A single file, split by rows.
    [InlineData(
        "SELECT distance, count(*) AS flights, avg(delay) FROM 'flights-200k.parquet' GROUP BY distance ORDER BY flights DESC, distance",
        true)]
    [InlineData("SELECT flights.distance FROM 'flights.parquet' WHERE flights.delay > 100")]
    [InlineData("SELECT count(*), sum(delay) FROM read_parquet(['flights.parquet', 'flights-200k.parquet'])")]
    public async Task Query_SharedBySilos_GivesTheAnswerOfOneDuckDb(string query, bool isOrdered = false)
    {
        var plan = await _both.CompareAsync(query, isOrdered);

        Assert.True(plan.IsSplit, plan.Reason);
        Assert.True(plan.Parts.Select(part => part.Silo).Distinct().Count() <= 2);
    }

    [LongestTheory]
    [InlineData("SELECT carrier, count(*) FROM 'trips' GROUP BY carrier", "these results are merged")]
    [InlineData("SELECT id, count(*), sum(big) FROM 'trips' GROUP BY id ORDER BY id DESC LIMIT 9", "divided by key")]
    [InlineData("SELECT count(*), max(n) FROM (SELECT id, is_late, count(*) AS n FROM 'trips' GROUP BY ALL)", "divided by key")]
    [InlineData("SELECT carrier, median(delay) FROM 'trips' GROUP BY carrier", "divided by key")]
    [InlineData("SELECT if(id % 2 = 0, 0.0, -1e-300 * 1e-300) = 0, median(id) FROM 'trips' GROUP BY if(id % 2 = 0, 0.0, -1e-300 * 1e-300)",
        "divided by key")]
    [InlineData("SELECT id, lag(id) OVER (PARTITION BY price ORDER BY id) FROM 'trips'", "divided by key")]
    [InlineData("SELECT id, state, sum(big) FROM 'trips' JOIN 'airports.csv' ON origin = iata GROUP BY ALL", "the silos share the groups")]
    [InlineData("SELECT distance, median(delay), sum(delay) FROM 'flights.csv', range(9) GROUP BY distance", "the silos share the groups")]
    [InlineData("SELECT distance, rank() OVER (PARTITION BY distance ORDER BY delay), [delay] FROM 'flights.csv'",
        "the silos share the partitions")]
    public async Task Groups_AreShared_InTheWayThatSuitsTheirNumberAndTheFiles(string query, string how) =>
        Assert.Contains(how, (await _both.CompareAsync(query)).Reason, StringComparison.Ordinal);

    [LongestTheory]
    [InlineData(
        "[170141183460469231731687303715884105727, -170141183460469231731687303715884105727, 9223372036854775807, 9223372036854775808, "
        + "-9223372036854775809, 0, NULL]::HUGEINT[]")]
    [InlineData("['0', '-0', 'nan', 'inf', '-inf', '4.9e-324', NULL]::DOUBLE[]")]
    [InlineData("['0', '-0', 'nan', '1.1']::FLOAT[]")]
    [InlineData("[18446744073709551615, 0]::UBIGINT[]")]
    [InlineData("['infinity', '-infinity', '0001-01-01 00:00:00.000001', NULL]::TIMESTAMP[]")]
    [InlineData("['infinity', '5877641-06-25']::DATE[]")]
    [InlineData("['24:00:00', '00:00:00.000001']::TIME[]")]
    [InlineData("['-9999999999999999999999999999.9999999999', '0']::DECIMAL(38, 10)[]")]
    [InlineData("['', 'a' || chr(0) || 'b', 'é', NULL]")]
    [InlineData("[INTERVAL 1 MICROSECOND, INTERVAL '-1 month']")]
    public async Task Values_ThatTravelBetweenSilos_StayTheSame(string values)
    {
        var plan = await _both.CompareAsync(
            $"SELECT id, value::VARCHAR FROM (SELECT id, ({values})[1 + id % 7] AS value FROM 'trips' WHERE id % 10 = 0 ORDER BY id)");

        Assert.Contains("one silo ran the rest of the query", plan.Reason, StringComparison.Ordinal);
    }

    [LongestTheory]
    [InlineData(
        "SELECT median(id) FROM 'trips', (SELECT sum(latitude) AS total FROM 'airports.csv') GROUP BY total", "would travel for longer")]
    [InlineData("SELECT count(*) FROM range(5)", "none of its tables")]
    [InlineData("FROM 'trips' LIMIT 3", "first rows")]
    [InlineData("SELECT median(price) FROM 'trips'", "median cannot be merged")]
    [InlineData("SELECT count(DISTINCT origin) FILTER (is_late) FROM 'trips'", "count(DISTINCT ...) cannot be merged")]
    [InlineData("SELECT string_agg(carrier, ',' ORDER BY id) FROM 'trips'", "string_agg")]
    [InlineData("SELECT carrier, list(price) IS NULL FROM 'trips' GROUP BY carrier", "list cannot be merged")]
    [InlineData("SELECT id, row_number() OVER (ORDER BY id) FROM 'trips'", "no PARTITION BY in common")]
    [InlineData("SELECT count(*) FROM (SELECT rank() OVER (PARTITION BY origin ORDER BY id) FROM 'trips'), 'trips'",
        "window function in a subquery")]
    [InlineData("SELECT origin, count(*) AS n FROM 'trips' GROUP BY origin HAVING n > (SELECT count(*) / 41 FROM 'trips')",
        "subquery beside aggregates")]
    [InlineData("SELECT count(*) IN (SELECT 7) FROM 'trips'", "subquery beside aggregates")]
    [InlineData("SELECT count(*) FROM 'airports.csv' LEFT JOIN 'trips' ON origin < iata", "cannot be divided")]
    [InlineData("SELECT id FROM 'trips' UNION ALL SELECT id FROM 'trips'", "combines several queries")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE id IN (SELECT id FROM 'trips' ORDER BY id LIMIT 10)", "subquery with LIMIT")]
    [InlineData("SELECT DISTINCT ON (carrier) carrier, id FROM 'trips' ORDER BY carrier, id", "DISTINCT ON")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE random() >= 0", "calls random")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE current_time IS NULL", "uses current_time")]
    [InlineData("SELECT count(*) FROM 'trips' TABLESAMPLE 100%", "takes a sample")]
    [InlineData("SELECT max(file_row_number) FROM read_parquet('trips/*.parquet', file_row_number = true)", "uses file_row_number")]
    [InlineData("SELECT filename, count(*) FROM 'trips/*.parquet' GROUP BY filename", "uses filename")]
    [InlineData("SELECT filename, count(*) FROM 'flights.csv' GROUP BY filename", "uses filename")]
    [InlineData("SELECT carrier FROM 'trips' WHERE id < 99 ORDER BY carrier COLLATE NOCASE, id", "collation")]
    [InlineData("WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 5) SELECT count(*) FROM t, 'trips'", "RECURSIVE")]
    [InlineData("SELECT delay, id FROM 'trips' WHERE id % 100 = 0 ORDER BY #2", "by its position")]
    [InlineData("SELECT (SELECT sum(t.delay)) FROM 'trips' t", "the query around it")]
    [InlineData("SELECT (SELECT max(delay) FROM 'airports.csv' WHERE iata = '00M') FROM 'trips'", "the query around it")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE day < current_localtimestamp()", "calls current_localtimestamp")]
    [InlineData("SELECT count(*) FROM 'trips' WHERE age(day::TIMESTAMP) > INTERVAL 1 DAY", "calls age")]
    [InlineData("SELECT count(*) FROM 'trips', pg_settings WHERE name = 'threads'", "reads pg_settings")]
    [InlineData("SELECT sum(id // 2.) FROM 'trips'", "a literal of type DECIMAL")]
    [InlineData("SELECT 1 FROM 'trips' GROUP BY ()", "groups by nothing")]
    [InlineData("SELECT count(*) FROM 'trips' GROUP BY GROUPING SETS ((), ())", "grouping sets")]
    [InlineData("SELECT carrier, approx_count_distinct(origin) FROM 'trips' GROUP BY carrier", "cannot be merged")]
    [InlineData("SELECT * FROM 'flights.parquet' GROUP BY 1, 2, 3", "by a pattern")]
    [InlineData("SELECT carrier, count(*) FROM 'trips' GROUP BY carrier QUALIFY rank() OVER (ORDER BY carrier) = 1", "QUALIFY")]
    [InlineData("SELECT * REPLACE (-id AS id) FROM 'trips' ORDER BY id LIMIT 3", "REPLACE or RENAME")]
    [InlineData("SELECT id FROM 'trips' ORDER BY COLUMNS('dist'), id LIMIT 3", "by a pattern")]
    [InlineData("SELECT id AS x, -id AS x, rank() OVER (PARTITION BY origin ORDER BY id) FROM 'trips' ORDER BY x LIMIT 3", "several")]
    [InlineData("SELECT sum(ä), sum(Ä) FROM (SELECT id AS ä, delay AS Ä FROM 'trips')", "differ only in case")]
    [InlineData("SELECT count(*) FROM range(3) a CROSS JOIN range(2) b(n) RIGHT JOIN 'trips' ON n = id", "nests joins")]
    [InlineData("SELECT max(t::VARCHAR) FROM (SELECT id * 1e0 FROM 'trips') t", "a whole row")]
    [InlineData("SELECT count(*) FROM read_parquet('trips/*.parquet', filename := 'source')", "uses filename")]
    [InlineData("WITH a AS (FROM 'flights.csv' SEMI JOIN trips USING (delay)), trips AS (SELECT 1 AS delay) FROM a", "reads trips")]
    public async Task Query_ThatCannotBeShared_RunsWhole_AndSaysWhy(string query, string why)
    {
        var plan = await _both.CompareAsync(query);

        Assert.False(plan.IsSplit);
        Assert.Contains(why, plan.Reason, StringComparison.Ordinal);
        Assert.Equal("all", Assert.Single(plan.Parts).Reads);
    }

    /// <summary>CSV and JSON Lines files, each with the reason, if any, why it cannot be split at line breaks.</summary>
    public static TheoryData<string, string, string?> Files => new()
    {
        { "plain.csv", "id,name\n" + Lines(i => $"{i},n{i}"), null },
        { "windows.csv", "id,name\r\n" + Lines(i => $"{i},n{i}\r"), null },
        { "quotes.csv", "id,name\n" + Lines(i => $"{i},\"a, \"\"{i}\"\"\n{(i % 3 == 0 ? "\n1,2\n" : "")}\""), null },
        { "tabs.tsv", "id\tname\n" + Lines(i => $"{i}\t{(i % 2 == 0 ? "\"a\nb\"" : "")}"), null },
        { "inner.csv", "id,name\n" + Lines(i => $"{i},{(i % 2 == 0 ? "6\" pipe" : "\"a,\nb\"")}"), "has a quote within a text" },
        { "headless.csv", Lines(i => $"{i},n{i}"), null },
        { "preamble.csv", "made by hand\n\nid,name\n" + Lines(i => $"{i},n{i}"), null },
        { "dates.csv", "id,day,at\n" + Lines(i => $"{i},{1 + (i % 28):00}/02/2024,2024-02-03 04:05:{i % 60:00}"), null },
        { "lines.jsonl", Lines(i => $"{{\"id\":{i},\"name\":\"a\\n{i}\",\"at\":\"2024-02-03 04:05:{i % 60:00}\","
            + $"\"sizes\":[{i},null],\"more\":{{\"x\":{i}.5}}}}"), null },
        { "list.json", $"[\n{string.Join(",\n", Enumerable.Range(0, 300).Select(i => $"{{\"id\":{i}}}"))}\n]\n", "cannot be divided" },
        { "pretty.json", Lines(i => $"{{\n  \"id\": {i}\n}}"), "cannot be divided" },
    };

    [LongestTheory]
    [MemberData(nameof(Files))]
    public async Task File_OfLines_IsDividedWhereALineBegins(string name, string content, string? obstacle)
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, name);
        await File.WriteAllTextAsync(path, content, TestContext.Current.CancellationToken);

        var type = name.Contains("json", StringComparison.Ordinal) ? "json" : "csv";
        foreach (var query in new[] { $"SELECT * FROM '{path}' ORDER BY ALL", $"SELECT * FROM read_{type}('{path}') ORDER BY ALL" })
        {
            var plan = await _both.CompareAsync(query, isOrdered: true);
            Assert.True(plan.IsSplit == obstacle is null, plan.Reason);
            Assert.Contains(obstacle ?? "was divided", plan.Reason, StringComparison.Ordinal);
        }
    }

    private static string Lines(Func<int, string> line) => string.Concat(Enumerable.Range(0, 300).Select(i => line(i) + "\n"));

    [LongFact]
    public async Task Options_OfAFileOfLines_HoldForEachPart()
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "prices.txt");
        await File.WriteAllTextAsync(path, "id;price\n" + Lines(i => $"{i};{i},5"), TestContext.Current.CancellationToken);

        var plan = await _both.CompareAsync(
            "SELECT sum(price) FROM read_csv($file, delim = ';', decimal_separator = ',') WHERE id > $least",
            parameters: new Dictionary<string, object?> { ["file"] = path, ["least"] = 7 });

        Assert.True(plan.IsSplit, plan.Reason);
    }

    [LongFact]
    public async Task Parameters_ReachTheStepsThatUseThem()
    {
        var parameters = new Dictionary<string, object?>
        {
            ["least"] = 100,
            ["files"] = "trips/*.parquet",
            ["more"] = 5L,
            ["ids"] = new[] { "b", "B" },
            ["rows"] = 2,
        };
        var plan = await _both.CompareAsync(
            "SELECT carrier, sum(delay) + $more AS total FROM read_parquet($files) WHERE distance > $least AND carrier IN $ids GROUP BY "
                + "carrier HAVING count(*) > $more ORDER BY 1 LIMIT $rows",
            isOrdered: true,
            parameters);

        Assert.True(plan.IsSplit, plan.Reason);
    }

    [LongFact]
    public async Task MaxRows_CutAFilteredResult()
    {
        Assert.True((await _both.CompareAsync("SELECT id FROM 'trips' WHERE id > 3 ORDER BY id", isOrdered: true, maxRows: 7)).IsSplit);
        Assert.True((await _both.CompareAsync("SELECT 1 FROM 'trips' WHERE id > 3", maxRows: 7)).IsSplit);
    }
}
