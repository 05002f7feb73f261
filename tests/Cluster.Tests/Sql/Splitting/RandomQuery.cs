namespace Cluster.Tests.Sql.Splitting;

/// <summary>Generates queries over the trips and airports from a seed. Most of them can be split across silos.</summary>
internal sealed class RandomQuery
{
    private static readonly string[] Numbers =
    [
        "id", "delay", "distance", "price", "big", "id % 13", "delay + distance", "-price", "coalesce(price, 0)", "abs(delay)", "len(tags)",
        "day - DATE '2001-01-01'",
    ];
    private static readonly string[] Texts =
        ["carrier", "origin", "upper(carrier)", "left(origin, 1)", "coalesce(carrier, '-')", "carrier || origin", "nullif(carrier, 'B')"];
    private static readonly string[] Others =
    [
        "day", "date_trunc('month', day)", "is_late", "is_late OR delay > 0", "hours", "tags", "tags[1]",
        "CASE WHEN delay > 30 THEN 'late' WHEN delay < 0 THEN 'early' END",
    ];
    private static readonly string[] Conditions =
    [
        "delay > 0", "price BETWEEN 10 AND 400", "carrier = 'B'", "carrier IS NULL", "NOT is_late", "distance % 3 = 1", "origin LIKE '1%'",
        "len(tags) > 1", "id < 0", "day >= DATE '2001-02-01'",
        "price > (SELECT avg(price) FROM 'trips')",
        "origin IN (SELECT iata FROM 'airports.csv' WHERE state < 'F')",
        "EXISTS (SELECT 1 FROM 'airports.csv' a WHERE a.iata = origin AND a.state = 'TX')",
    ];

    private readonly Random _random;

    private RandomQuery(int seed) => _random = new Random(seed);

    /// <param name="seed">The random seed.</param>
    /// <param name="isOrdered">Whether the query's row order is deterministic.</param>
    public static string Write(int seed, out bool isOrdered) => new RandomQuery(seed).Write(out isOrdered);

    /// <summary>A join of two large tables, with conditions on each in ON and in WHERE.</summary>
    public static string WriteJoin(int seed) => new RandomQuery(seed).Join();

    private string Join()
    {
        var kind = Pick("", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI");
        string[] seen = kind is "SEMI" or "ANTI" ? ["a"] : ["a", "b"];
        var key = Pick("a.id = b.id", "a.distance = b.id", "b.delay = a.id", "a.price = b.price");
        return $"SELECT {Pick(seen)}.{Pick("carrier", "day", "id", "is_late")}, count(*), "
            + $"{List(2, () => $"{Pick("sum", "count", "max")}({Pick(seen)}.{Pick("delay", "price", "big")})")} "
            + $"FROM 'trips' a {kind} JOIN 'trips/*.parquet' b ON {key}{Filters("a", "b")} WHERE true{Filters(seen)} GROUP BY 1";

        string Filters(params string[] tables) => string.Concat(Enumerable.Range(0, _random.Next(3)).Select(_ => $" AND {Pick(tables)}."
            + Pick("delay < 20", "carrier IS DISTINCT FROM 'B'", "is_late IS NOT TRUE", "id % 3 > 0", "big IS NOT NULL", "price IS NULL")));
    }

    private string Write(out bool isOrdered)
    {
        isOrdered = Maybe(2);
        var kind = _random.Next(12);
        var from = kind is < 3 or 10 ? From() : Maybe(8) ? "'airports.csv' LEFT JOIN 'trips' ON iata = origin AND distance > 300" : From();
        var where = Maybe(2) ? "" : $" WHERE {Condition()}";
        return kind switch
        {
            < 3 => Rows(from, where, isOrdered),
            10 => Windows(from, where, isOrdered),
            11 => Nested(from, where, out isOrdered),
            3 => $"SELECT DISTINCT {List(2, Value)} FROM {from}{where}{(isOrdered ? $" ORDER BY ALL{Limit()}" : "")}",
            _ => Groups(from, where, isOrdered),
        };
    }

    private string Rows(string from, string where, bool isOrdered) =>
        $"SELECT {(Maybe(4) ? "*" : List(3, Value))} FROM "
        + $"{from}{where}{(isOrdered ? $" ORDER BY {Value()}{Pick(" DESC", " NULLS FIRST", "")}, id{Limit()}" : "")}";

    private string Windows(string from, string where, bool isOrdered)
    {
        var by = Value();
        var windows = List(2, () =>
            $"{Pick(ExactAggregate(), "row_number()", "lag(delay, 2)", "median(distance)")} OVER (PARTITION BY "
            + $"{by}{(Maybe(2) ? "" : $", {Value()}")} ORDER BY {Pick("delay, ", "")}id)");
        return $"SELECT {Pick("id", "*")}, {windows} FROM {from}{where}"
            + (Maybe(2) ? $" QUALIFY rank() OVER (PARTITION BY {by} ORDER BY id) < 9" : "") + (isOrdered ? $" ORDER BY id{Limit()}" : "");
    }

    private string Nested(string from, string where, out bool isOrdered)
    {
        isOrdered = false;
        return $"SELECT {Pick("max(k)", "count(DISTINCT k)", "min(n)")}, sum(n), count(*) FROM (SELECT {Value()} AS k, {ExactAggregate()} "
            + $"AS n FROM {from}{where} GROUP BY k)";
    }

    private string Groups(string from, string where, bool isOrdered)
    {
        var groups = Enumerable.Range(0, _random.Next(3)).Select(_ => Value()).Distinct().ToList();
        var selected = groups.Select((group, i) => Maybe(2) ? $"{group} AS g{i}" : group)
            .Concat(Enumerable.Range(0, 1 + _random.Next(3)).Select(i => $"{Aggregate()} AS a{i}"));
        var by = groups.Count == 0
            ? ""
            : $" GROUP BY {Pick("ALL", string.Join(", ", groups), string.Join(", ", groups.Select((_, i) => i + 1)))}";
        var having = Maybe(4) ? $" HAVING {ExactAggregate()} > {_random.Next(50)}" : "";
        var order = isOrdered
            ? $" ORDER BY {(groups.Count == 0 ? "1" : $"{ExactAggregate()}{Pick(" DESC", "")}, {string.Join(", ", groups)}")}{Limit()}"
            : "";
        return $"SELECT {string.Join(", ", selected)} FROM {from}{where}{by}{having}{order}";
    }

    /// <summary>Picks a FROM clause whose rows have unique IDs.</summary>
    private string From() => _random.Next(10) switch
    {
        0 => "'trips' JOIN 'airports.csv' ON origin = iata",
        1 => "'trips/*.parquet' t LEFT JOIN (SELECT iata, city FROM 'airports.csv') a ON t.origin = a.iata",
        2 => "'trips' SEMI JOIN 'airports.csv' ON origin = iata AND state < 'M'",
        3 => "(SELECT * FROM 'trips' WHERE delay <> 3) trips",
        4 => "(SELECT * REPLACE (delay / 2 AS delay) FROM 'trips')",
        5 => "read_parquet(['trips/2.parquet', 'trips/0.parquet'])",
        6 =>
            "(SELECT iata, city FROM 'airports.csv') JOIN 'trips' ON origin = iata JOIN (SELECT id AS other, price AS paid FROM "
            + "'trips/*.parquet') ON id = other",
        7 => "'trips' JOIN (FROM 'airports.csv' SELECT iata) ON origin = iata",
        _ => "'trips'",
    };

    private string Condition() => Maybe(3) ? $"({Pick(Conditions)} {Pick("AND", "OR")} {Pick(Conditions)})" : Pick(Conditions);

    private string Value() => Pick(Pick(Numbers), Pick(Texts), Pick(Others));

    /// <summary>Picks an aggregate that does not depend on row order, so that a query can filter and sort by it.</summary>
    private string ExactAggregate() =>
        Pick("count(*)", $"count({Value()})", $"sum({Pick(Numbers)})", $"max({Pick(Numbers)})", $"min({Pick(Numbers)})");

    private string Aggregate() => _random.Next(12) switch
    {
        0 => $"avg({Pick(Numbers)})",
        1 => "sum(hours)",
        2 => $"round(sum({Pick(Numbers)}) / count(*), 3)",
        3 => $"{ExactAggregate()} FILTER (WHERE {Pick(Conditions[..10])})",
        4 => $"{Pick("bool_and", "bool_or")}(is_late)",
        5 => $"max({Value()})",
        6 => $"coalesce({ExactAggregate()}, -1) % 1000003 - {ExactAggregate()}", // max(big) - min(big) would overflow.
        7 => $"{Pick("bit_xor", "bit_and", "bit_or")}(id)",
        8 when Maybe(2) => Pick("count(DISTINCT origin)", "median(delay)", "sum(DISTINCT delay)", "string_agg(origin, '' ORDER BY id)"),
        _ => ExactAggregate(),
    };

    private string Limit() => Maybe(2) ? $" LIMIT {_random.Next(40)}{(Maybe(3) ? $" OFFSET {_random.Next(30)}" : "")}" : "";

    private string List(int most, Func<string> item) => string.Join(", ", Enumerable.Range(0, 1 + _random.Next(most)).Select(_ => item()));

    private bool Maybe(int outOf) => _random.Next(outOf) == 0;

    private T Pick<T>(params T[] items) => items[_random.Next(items.Length)];
}
