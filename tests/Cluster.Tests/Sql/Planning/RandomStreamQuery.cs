namespace Cluster.Tests.Sql.Planning;

/// <summary>Generates deterministic queries over <see cref="Orders"/> that a stream must accept.</summary>
internal sealed class RandomStreamQuery(int seed)
{
    private readonly Random _random = new(seed);

    public string Write() => _random.Next(14) switch
    {
        0 => $"SELECT {Pick("*", $"{Value()} AS v, {Value()} AS w", "id, unnest(tags) AS part")} FROM {From()}",
        1 => $"SELECT DISTINCT {Value()} AS v, {Value()} AS w FROM {From()}{Pick("", $" ORDER BY ALL{Limit()}")}",
        2 => $"SELECT id, {Value()} AS v FROM {From()} ORDER BY {Value()}{Direction()}, id{Limit()}",
        3 => $"SELECT id, shop, {Value()} AS v FROM {From()} QUALIFY {Rank(Pick("shop", Value()))} {Pick("= 1", "<= 3", "< 3", "= 2")}",
        4 => $"FROM (SELECT id, shop, {Rank("shop")} AS place FROM {From()}) WHERE place <= 2{Pick("", " AND id % 2 = 0")}",
        5 or 6 => $"WITH g AS (SELECT {Value()} AS k, {Exact()} AS n FROM {From()} GROUP BY k) " + Pick(
            "SELECT n, count(*) AS keys FROM g GROUP BY n",
            "SELECT k, n - (SELECT max(n) FROM g) AS behind FROM g",
            "SELECT *, rank() OVER (ORDER BY n) AS place FROM g",
            "SELECT a.k, count(b.n) AS above FROM g a LEFT JOIN g b ON b.n > a.n GROUP BY ALL",
            "SELECT name, n FROM 'shops.csv' LEFT JOIN g ON name = k::VARCHAR",
            "SELECT k, floor FROM g, 'shops.csv'",
            "SELECT n FROM g UNION ALL SELECT 7",
            "SELECT n AS k FROM g WHERE n > 2",
            "SELECT * REPLACE (k IS NULL AS k) FROM g",
            $"FROM g ORDER BY n, k{Limit()}"),
        7 => Groups(From(Windows("")), Pick("window_start", "window_end")),
        8 or 9 => Closing(From(Windows(", lateness => INTERVAL 20 SECOND")), Pick("window_start", "window_end")),
        _ => Groups(From()),
    };

    private string Closing(string from, string bound) => Pick(
        $"SELECT {bound}, {Value()} AS k, {Aggregate()} AS a FROM {from} GROUP BY ALL",
        $"SELECT median(items) AS m, list(id ORDER BY id) AS ids, {Aggregate()} AS a FROM {from} GROUP BY {bound}",
        $"SELECT {bound} AS w, shop, {Exact()} AS n FROM {from} GROUP BY 1, 2 QUALIFY rank() OVER (PARTITION BY w ORDER BY n DESC) <= 2",
        $"SELECT w, max(n) AS most FROM (SELECT {bound}, {Exact()} FROM {from} GROUP BY user, {bound}) AS t(w, n) GROUP BY w",
        $"SELECT id, {bound} FROM {from} QUALIFY {Rank(bound)} <= 2",
        $"SELECT id, sum(items) OVER (PARTITION BY shop, {bound} ORDER BY id) AS so_far FROM {from}");

    private string Groups(string from, params string[] first)
    {
        var groups = first.Concat(Enumerable.Range(0, _random.Next(3)).Select(_ => Value())).Distinct().ToList();
        var selected = groups.Select((group, i) => $"{group} AS g{i}").Append($"{Exact()} AS n")
            .Concat(Enumerable.Range(0, _random.Next(3)).Select(i => $"{Aggregate()} AS a{i}"));
        var (list, places) = (string.Join(", ", groups), string.Join(", ", groups.Select((_, i) => i + 1)));
        var by = groups.Count == 0 ? "" : $" GROUP BY {Pick("ALL", list, places, $"ROLLUP ({list})", $"{list}, id % 2")}";
        var having = Pick("", "", $" HAVING {Exact()} {Pick("<", ">")} {_random.Next(20)}");
        var isKey = groups.Count > 0 && !by.Contains("ROLLUP", StringComparison.Ordinal) && !by.EndsWith("% 2", StringComparison.Ordinal);
        var order = isKey ? Pick("", $" ORDER BY {Pick("n", Exact())}{Direction()}, {places}{Limit()}") : "";
        return $"SELECT {string.Join(", ", selected)} FROM {from}{by}{having}{order}";
    }

    private string Windows(string lateness) => Pick(
        $"tumble(follow(), ts, INTERVAL {Pick("10", "60")} SECOND{lateness})",
        $"hop(follow(), ts, INTERVAL {Pick("20", "30")} SECOND, INTERVAL {Pick("50", "60")} SECOND{lateness})");

    private string From(string source = "follow()") => Pick(
        source,
        source,
        source,
        $"{source} o {Pick("", "LEFT ", "SEMI ", "ANTI ")}JOIN 'shops.csv' ON o.shop = shops.name",
        $"(SELECT name FROM 'shops.csv' WHERE floor < 4) s RIGHT JOIN {source} o ON shop = s.name",
        $"{source} o ASOF JOIN 'shops.csv' s ON items >= s.floor",
        $"{source} o, unnest(tags) AS t(tag)",
        $"(SELECT * REPLACE (items * 2 AS items) FROM {source} WHERE {Condition()})",
        $"(WITH kept AS (FROM {source} WHERE {Condition()}) FROM kept)")
        + Pick("", "", $" WHERE {Condition()}", " WHERE " + Pick(
            "shop IN (SELECT name FROM 'shops.csv' WHERE floor > 1)",
            "NOT EXISTS (SELECT 1 FROM 'shops.csv' x WHERE x.floor = items)",
            "items > (SELECT avg(floor) FROM 'shops.csv')"));

    private string Rank(string by) => Pick(
        $"row_number() OVER (PARTITION BY {by} ORDER BY {Value()}{Direction()}, id)",
        $"{Pick("rank", "dense_rank")}() OVER (PARTITION BY {by} ORDER BY {Value()}{Direction()})");

    private string Condition() =>
        Pick("items > 0", "paid", "shop IS NULL OR price < 20", "user LIKE 'u1%'", "id > 150", "id < 40", "weight > 2.5e0");

    private string Number() => Pick("id", "items", "price", "big", "weight", "id % 7", "items * price", "coalesce(items, 0)");

    private string Value() => Pick(Number(), "shop", "user", "paid", "upper(shop)", "tags", "date_trunc('minute', ts)", "items > 2");

    private string Exact() =>
        Pick("count(*)", $"count({Value()})", $"count(DISTINCT {Value()})", $"{Pick("sum", "min", "max")}({Number()})");

    private string Aggregate() => Pick(
        Exact(),
        $"{Exact()} FILTER ({Condition()})",
        $"{Pick("avg(", "sum(DISTINCT ", "avg(DISTINCT ")}{Pick("items", "price", "weight")})",
        $"{Pick("arg_max", "min_by")}({Value()}, {Pick("id", "items * 1000 + id")}){Pick("", " FILTER (paid)")}",
        $"{Pick("bool_and", "bool_or", "count_if")}(paid)",
        $"{Pick("bit_xor", "bit_and", "bit_or")}(id)",
        $"max({Value()})",
        $"coalesce({Exact()}, -1) - count(*)");

    private string Direction() => Pick("", " DESC", " NULLS FIRST");

    private string Limit() => $" LIMIT {_random.Next(1, 12)}{Pick("", "", $" OFFSET {_random.Next(5)}")}";

    private string Pick(params string[] items) => items[_random.Next(items.Length)];
}
