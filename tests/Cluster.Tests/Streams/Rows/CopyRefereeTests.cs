using Cluster.Tests.PgWire;
using Cluster.Tests.Streams.Statements;
using Npgsql;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Runs the same queries over random tables of PostgreSQL's types, and over their copies in both dialects.</summary>
[Collection(nameof(StreamSilos))]
public sealed class CopyRefereeTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private const string Show = "SELECT id, @a FROM @t ORDER BY id";
    private const string AsText = "SELECT id, @a::text FROM @t ORDER BY id";

    /// <summary>Each type with literals. Their text has another order than their values, and some values have two spellings.</summary>
    private static readonly (string Type, string[] Values)[] Types =
    [
        .. """
        boolean § t § f
        smallint § 9 § 10 § -1
        integer § 9 § 10 § -1
        bigint § 9 § 10 § -9000000000
        numeric(9, 2) § 9 § 10.5 § 10.50 § -1
        numeric § 9 § 10.5 § 10.50 § -1
        real § 9 § 10.5 § NaN § -Infinity
        double precision § 9 § 0.1 § 1e20 § NaN
        money § 9 § 100 § -1200.50 § -3 § 0
        text § a § B § ab § é
        character varying § a § B § ab
        character(3) § a § B § ab
        name § a § B § ab
        "char" § a § B
        citext § a § A § B § ab § Ab
        bytea § \x § \x61 § \x6162 § \xff § \x5c00
        date § 2026-01-09 § 0999-12-31 § 2026-1-10
        time § 9:00 § 10:00:00.5 § 09:00:00 § 24:00:00
        time with time zone § 09:00+02 § 08:00+00 § 07:00+00
        timestamp § 2026-01-09 9:00 § 2026-01-09 10:00:00.000001
        timestamp with time zone § 2026-01-09 09:00:00+02 § 2026-01-09 07:00:00+00 § 2026-01-09 08:00:00+00
        interval § 9 days § 10 days § 1 mon § 30 days § 1 day -06:30:00 § -1 days +100:00:00.5 § 17:30:00 § 00:00:00
        uuid § a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 § A0EEBC999C0B4EF8BB6D6BB9BD380A11 § 10eebc99-9c0b-4ef8-bb6d-6bb9bd380a11
        json § {"k": 1, "k":[1, 2.50]} § [1,{"k" : "a\nb"}] § "x" § null § {"k":null}
        jsonb § {"k":1} § {"k":1.0} § {"k":{"b":[1,2],"a":"é\""},"z":1} § {"k":{"b":[2]}} § [1,"x",[2],{"k":1}] § [[2]] § "x" § 1 § null
        jsonpath § $.a § $."a" § $.b
        xml § <a/> § <b>1</b>
        size § small § large § it's § medium
        positive § 9 § 10
        mail § a § A § B
        grade § small § large
        pair § (9,a) § (10,a) § (9.0,a)
        inet § 9.0.0.1 § 10.0.0.1/32 § 10.0.0.1 § 10.0.0.1/8 § ::1
        cidr § 9.0.0.0/8 § 10.0.0.0/8 § 10/8
        macaddr § 08:00:2b:01:02:03 § 08002B010203 § 0a:00:2b:01:02:03
        macaddr8 § 08:00:2b:01:02:03:04:05 § 08002B0102030405 § 0a:00:2b:01:02:03
        bit(3) § 101 § 011
        bit varying § 101 § 1 § x5 § 0101
        oid § 9 § 10
        xid8 § 9 § 10
        tid § (9,1) § (10,1)
        pg_lsn § 9/0 § 10/0 § 09/0
        pg_snapshot § 9:10: § 10:20:11
        regclass § pg_class § pg_catalog.pg_class § pg_am
        tsvector § a b § b a § c
        tsquery § a & b § a&b § c
        point § (1,2) § (1.0,2) § (9,1)
        line § {1,2,3} § {2,4,6}
        lseg § [(0,0),(9,0)] § [(0,0),(10,0)]
        box § (0,0),(9,1) § (0,0),(3,3) § (0,0),(10,1)
        path § [(0,0),(9,0)] § [(0,0),(1,0),(2,2)]
        polygon § ((0,0),(9,0),(1,1)) § ((0,0),(10,0),(1,1))
        circle § <(0,0),9> § <(1,1),9> § <(0,0),10>
        int4range § [9,11) § [9,10] § [10,12) § empty
        int8range § [9,11) § [9,10] § [10,12)
        numrange § [9,11) § [9.0,11) § [10,12)
        daterange § [2026-01-01,2026-01-02] § [2026-01-01,2026-01-03) § (,2026-01-01)
        tsrange § [2026-01-01,2026-01-02] § (,2026-01-01)
        tstzrange § [2026-01-01 02:00+02,) § [2026-01-01 00:00+00,) § (,2026-01-01)
        int4multirange § {[9,11)} § {[9,10),[10,11)} § {[10,12)}
        integer[] § {} § {9} § {10} § {9,10} § {9,NULL} § {10,9,9}
        bigint[] § {9} § {{9,10},{1,2}} § [0:1]={9,10} § {9,10}
        text[] § {} § {a} § {a,"b,c"} § {"NULL",NULL} § {"","\"q\\","{x} y",é} § {B,a}
        character varying[] § {a} § {B,a}
        numeric[] § {9.5} § {9.50} § {10,9.5}
        double precision[] § {9.5} § {NaN,-Infinity} § {10,9.5}
        boolean[] § {t} § {f,t}
        uuid[] § {a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11} § {10eebc99-9c0b-4ef8-bb6d-6bb9bd380a11,A0EEBC999C0B4EF8BB6D6BB9BD380A11}
        date[] § {2026-01-09} § {2026-1-10,2026-01-09}
        timestamp with time zone[] § {"2026-01-09 09:00:00+02"} § {"2026-01-09 07:00:00+00","2026-01-09 08:00:00+00"}
        interval[] § {"1 mon"} § {"30 days"} § {"9 days","1 mon"}
        bytea[] § {"\\x61"} § {"\\x00","\\x61"}
        size[] § {small} § {large,small} § {medium,it's}
        citext[] § {a} § {A} § {B,a}
        jsonb[] § {1} § {1.0} § {"{\"k\":1}",2}
        inet[] § {9.0.0.1} § {10.0.0.1,9.0.0.1/32}
        """.Split('\n', StringSplitOptions.TrimEntries).Select(line => line.Split(" § ")).Select(parts => (parts[0], parts[1..])),
    ];

    /// <summary>The queries that both dialects have. @a and @b are columns of one type, and @1 and @2 literals.</summary>
    private static readonly string[] Shared =
    [
        .. ((string[])
        [
            "@a = @1", "@a >= @1", "@a <> @b", "@a < @b", "@a BETWEEN @1 AND @2", "@a IN (@1, @2)", "@a IS NULL", "@a IS DISTINCT FROM @b",
            "@a IN (SELECT @b FROM @t WHERE id < 3)", "@a = (SELECT max(@b) FROM @t)", "@a > ALL (SELECT @b FROM @t WHERE id = 2)",
            "greatest(@a, @b) = @a", "coalesce(@a, @b) = @1", "nullif(@a, @b) IS NULL", "CASE WHEN id < 6 THEN @a ELSE @b END <= @b",
        ]).Select(condition => $"SELECT id FROM @t WHERE {condition} ORDER BY id"),
        "SELECT id FROM @t ORDER BY @a NULLS LAST, id",
        "WITH q AS (SELECT id, @a AS v FROM @t) SELECT id FROM (SELECT * FROM q ORDER BY 2 DESC NULLS LAST, 1 LIMIT 4) s ORDER BY id",
        "SELECT count(@a), count(DISTINCT @a) FROM @t",
        "SELECT min(id), count(*) FROM @t GROUP BY @a ORDER BY 1",
        "SELECT count(*) FROM (SELECT DISTINCT @a FROM @t) s",
        "SELECT count(*) FROM (SELECT @a FROM @t UNION SELECT @b FROM @t) s",
        "SELECT count(*) FROM @t x JOIN @t y ON x.@a = y.@b",
        "SELECT count(*) FROM @t x JOIN @t y USING (@a)",
        "SELECT rank() OVER (ORDER BY @a NULLS LAST) FROM @t ORDER BY id",
        "SELECT count(*) OVER (PARTITION BY @a) FROM @t ORDER BY id",
    ];

    private static readonly string[] OfPostgres =
    [
        Show, AsText, "SELECT sum(@a) > min(@a), avg(@a) < max(@a) FROM @t",
        .. ((string[])
        [
            "length(@a)", "@a || @1", "@a LIKE 'a%'", "@a ~ 'b'", "lower(@a)", "strpos(@a, 'a')", "@a::numeric > 9", "@a -> 'k'",
            "@a ->> 'k'", "@a -> 0", "@a ->> -1", "@a -> 'k' -> 'b' ->> 1", "@a @> @1", "@a @> @b", "@a <@ @1", "@b[1] = ANY(@a)",
            "@a[2]", "cardinality(@a)", "array_length(@a, 1)", "array_position(@a, @b[1])",
        ]).Select(value => $"SELECT {value} FROM @t ORDER BY id"),
        "SELECT id, v FROM @t, unnest(@a) WITH ORDINALITY u (v, n) ORDER BY id, n",
        "SELECT count(DISTINCT v) FROM (SELECT unnest(@a) AS v FROM @t) s",
    ];

    [LongestFact]
    public Task SomeQueries_OverAllTypes_AreEqualOrRefusedByType() => CheckAsync(seed: 1, oneIn: 40, "postgresql", "cluster");

    [LongestFact]
    public Task AllQueries_InTheDatabasePostgresql_AreEqualOrRefusedByType() => CheckAsync(seed: 2, oneIn: 1, "postgresql");

    [LongestFact]
    public Task AllQueries_InDuckDbsSql_AreEqualOrRefusedByType() => CheckAsync(seed: 3, oneIn: 1, "cluster");

    [LongestFact]
    public async Task PaddedText_IsEqualOrRefusedByType()
    {
        await ExecuteAsync("CREATE TABLE pads (id int PRIMARY KEY, code char(3)); INSERT INTO pads VALUES (1, 'ab'), (2, 'cab')");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR follow_postgres('shop', 'pads')");
        await Sql.BecomesAsync("SELECT count(*) FROM pads", "2");
        string[] equal =
        [
            "code = 'ab'", "code > 'ab'", "code LIKE 'a%'", "code ILIKE '%A%'", "rtrim(code) LIKE '%b'", "upper(code) = 'AB'",
            "length(code) = 2", "code = (SELECT max(code) FROM pads)",
        ];
        string[] refused =
        [
            "code = 'ab  '", "code IN ('x', 'ab ')", "code >= 'ab '", "code LIKE '%b'", "code NOT LIKE 'ab_%'", "code ILIKE 'AB'",
            "code ~ '^ab$'",
        ];
        await using var endpoint = new ClusterEndpoint(Sql);
        await using var source = await OpenAsync();
        foreach (var database in (string[])["postgresql", "cluster"])
        {
            var copy = await endpoint.ConnectAsync(database);
            foreach (var condition in equal.Concat(refused))
            {
                var query = $"SELECT id FROM pads WHERE {condition} ORDER BY code";
                var (expected, (rows, error)) = (await ClusterEndpoint.ReadAsync(source, query), await TryAsync(copy, query));
                var isRefused = refused.Contains(condition) && NamesType(error ?? "", "character");
                Assert.True(rows == expected || isRefused, $"{database}: {query} gives {rows ?? error}, not {expected}");
            }

            var byParameter = "SELECT id FROM pads WHERE code = $1";
            Assert.Equal("1", await ClusterEndpoint.ReadAsync(copy, byParameter, new NpgsqlParameter { Value = "ab" }));
            var padded = new NpgsqlParameter { Value = "ab ", DataTypeName = "character varying" };
            var refusal = await Assert.ThrowsAsync<PostgresException>(() => ClusterEndpoint.ReadAsync(copy, byParameter, padded));
            Assert.Contains("ends in a space", refusal.MessageText);
        }

        await Sql.RefusesAsync(
            "CREATE STREAM other AS SELECT id FROM follow_postgres('shop', 'pads') WHERE code = 'ab '", "has the type character");
    }

    private static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    private static async Task<(string? Rows, string? Error)> TryAsync(NpgsqlConnection connection, string query)
    {
        try
        {
            return (await ClusterEndpoint.ReadAsync(connection, query), null);
        }
        catch (PostgresException e)
        {
            return (null, e.MessageText);
        }
    }

    /// <summary>Padding and trailing zeros are not kept. A numeric cannot be NaN, and a name counts as text.</summary>
    private static bool IsKnownToDiffer(string type, string form) => type switch
    {
        "character(3)" or "numeric" => form is Show or AsText || form.Contains("||", StringComparison.Ordinal),
        "numeric[]" => form.Contains("ORDINALITY", StringComparison.Ordinal) || form.Contains("@a[2]", StringComparison.Ordinal),
        "real" or "double precision" => form.Contains("::numeric", StringComparison.Ordinal),
        _ => type == "name" && form.Contains('[', StringComparison.Ordinal),
    };

    /// <summary>A domain is known by its base type.</summary>
    private static bool NamesType(string error, string type) => error.Contains(
        type switch { "mail" => "citext", "grade" => "size", "positive" => "integer", _ => type.Split('(', '[')[0] },
        StringComparison.OrdinalIgnoreCase);

    private async Task CheckAsync(int seed, int oneIn, params string[] databases)
    {
        var random = new Random(seed);
        var tables = await CreateAsync(random, $"typed{seed}");
        await using var endpoint = new ClusterEndpoint(Sql);
        await using var source = await OpenAsync();
        await ExecuteAsync(source, "SET TimeZone = 'UTC'");
        var faults = new List<string>();
        foreach (var database in databases)
        {
            var (copy, equal, refused) = (await endpoint.ConnectAsync(database), 0, 0);
            foreach (var (number, (type, values)) in Types.Index())
            {
                // The literal of an array can have only one dimension.
                var literals = Array.FindAll(values, value => type != "bigint[]" || value[..2] is not ("{{" or "[0"));
                foreach (var form in (database == "cluster" ? Shared : [.. Shared, .. OfPostgres]).Where(_ => random.Next(oneIn) == 0))
                {
                    var query = form.Replace("@t", tables[number]).Replace("@a", $"a{number}").Replace("@b", $"b{number}")
                        .Replace("@1", Literal(random.GetItems(literals, 1)[0])).Replace("@2", Literal(random.GetItems(literals, 1)[0]));
                    if (IsKnownToDiffer(type, form) || (await TryAsync(source, query)).Rows is not { } expected)
                        continue;

                    var (rows, error) = await TryAsync(copy, query);
                    if (rows == expected)
                        equal++;
                    else if (error is not null && form != Show && NamesType(error, type))
                        refused++;
                    else
                        faults.Add($"{database}, {type}: {query} gives {rows ?? error}, not {expected}");
                }
            }

            TestContext.Current.TestOutputHelper!.WriteLine($"{database}: {equal} equal, {refused} refused by the type's name");
            Assert.True(equal > refused / 4);
        }

        Assert.True(faults.Count == 0, $"{faults.Count} differ:\n{string.Join('\n', faults)}");
    }

    /// <summary>Returns the table of each type. Half of the rows arrive by the log.</summary>
    private async Task<string[]> CreateAsync(Random random, string prefix)
    {
        await ExecuteAsync("""
            CREATE EXTENSION IF NOT EXISTS citext; DROP TYPE IF EXISTS size, positive, mail, grade, pair CASCADE;
            CREATE TYPE size AS ENUM ('small', 'medium', 'it''s', 'large'); CREATE TYPE pair AS (n numeric, word text);
            CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE DOMAIN mail AS citext; CREATE DOMAIN grade AS size
            """);
        var tables = Types.Index().GroupBy(one => $"{prefix}_{one.Index / 16}").ToList();
        foreach (var table in tables)
        {
            var columns = table.Select(one => $"a{one.Index} {one.Item.Type}, b{one.Index} {one.Item.Type}");
            await ExecuteAsync($"CREATE TABLE {table.Key} (id int PRIMARY KEY, {string.Join(", ", columns)})");
        }

        await InsertAsync(1);
        var sources = tables.Select(table => $"follow_postgres('shop', '{table.Key}')");
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR {string.Join(", ", sources)}");
        await HaveRowsAsync("6");
        await InsertAsync(7);
        await HaveRowsAsync("12");
        return [.. tables.SelectMany(table => table.Select(_ => table.Key))];

        Task HaveRowsAsync(string count) => Task.WhenAll(tables.Select(one => Sql.BecomesAsync($"SELECT count(*) FROM {one.Key}", count)));

        Task InsertAsync(int first) => ExecuteAsync(string.Concat(
            from table in tables
            from id in Enumerable.Range(first, 6)
            let values = table.SelectMany(one => random.GetItems(one.Item.Values, 2))
                .Select(one => random.Next(9) == 0 ? "NULL" : Literal(one))
            select $"INSERT INTO {table.Key} VALUES ({id}, {string.Join(", ", values)});"));
    }
}
