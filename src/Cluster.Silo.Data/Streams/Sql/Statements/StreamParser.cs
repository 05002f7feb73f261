using System.Globalization;
using Cluster.Shared;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Sql.Rows;
using Cluster.Sql;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Statements;

/// <summary>A parsed statement about a stream.</summary>
internal abstract record StreamOrder(string Name);

/// <summary>The query is the statement with spaces in place of its head, and each source's index as its arguments.</summary>
internal sealed record CreateStream(string Name, bool MayExist, SqlSource[] Sources, SqlQuestion Query) : StreamOrder(Name)
{
    /// <summary>For MIRROR, the table of each source. There is no query then.</summary>
    public SqlSink[] Copies { get; init; } = [];

    public SqlSink? Sink { get; init; }

    public SqlSink? DeadLetters { get; init; }

    public TimeSpan? Keep { get; init; }

    public StreamOptions Options { get; init; } = new();
}

internal sealed record DropStream(string Name, bool MayBeAbsent) : StreamOrder(Name);

internal sealed record StartStream(string Name) : StreamOrder(Name);

internal sealed record StopStream(string Name) : StreamOrder(Name);

/// <summary><paramref name="Tables"/> names some plain copies, or is empty.</summary>
internal sealed record RefreshTables(string Name, string[] Tables) : StreamOrder(Name);

/// <summary><paramref name="Names"/> has the name after AS for each source, or null.</summary>
internal sealed record AddCopies(string Name, SqlSource[] Sources, string?[] Names) : StreamOrder(Name)
{
    /// <exception cref="SqlFailedException">Two copies would have the same name.</exception>
    public SqlSink[] CopiesWith(string prefix)
    {
        var copies = new List<SqlSink>();
        foreach (var (source, given) in Sources.Zip(Names))
        {
            var isSchema = SchemaTables.IsPattern(source.Name);
            var name = isSchema ? source.Name : given ?? prefix + source.Name.Split('.')[^1].Trim('"');
            if (!isSchema && copies.Exists(copy => MirrorPlan.IsSame(copy.Name, name)))
                throw new SqlFailedException($"The stream would write the table {name} twice. Give a copy another name with AS.");

            copies.Add(new(SqlSinkKind.KeyedTable, name));
        }

        return [.. copies];
    }
}

internal sealed record RemoveCopies(string Name, string[] Tables) : StreamOrder(Name);

/// <summary>Turns the option <c>wait_for_rows</c> off. Events that were dropped meanwhile would be missing if it came back.</summary>
internal sealed record StopWaiting(string Name) : StreamOrder(Name);

internal sealed record SkipEvent(string Name) : StreamOrder(Name);

/// <summary>Parses CREATE, ALTER and DROP STREAM, except for the query.</summary>
internal static class StreamParser
{
    private const int MaxNameLength = 64;
    private const int MaxSources = 32;
    private const int MaxUnits = 100_000;

    /// <exception cref="SqlFailedException">The statement is malformed.</exception>
    public static StreamOrder Parse(SqlQuestion question)
    {
        var reader = new StatementReader(question);
        var order = reader.Take("CREATE", "STREAM") ? Create(reader, question)
            : reader.Take("DROP", "STREAM", "IF", "EXISTS") ? new DropStream(reader.TableName(), MayBeAbsent: true)
            : reader.Take("DROP", "STREAM") ? new DropStream(reader.TableName(), MayBeAbsent: false)
            : reader.Take("ALTER", "STREAM") ? Alter(reader, reader.TableName())
            : throw reader.Error("A stream cannot be replaced, because its state belongs to its query. Run DROP STREAM first.");
        reader.ExpectEnd();
        return order;
    }

    /// <summary>Reads a path. A relative one starts at the statement's folder.</summary>
    public static string FullPath(StatementReader reader, string folder)
    {
        var path = reader.Text();
        if (StorePaths.IsStorePath(path))
            return path;
        if (StorePaths.IsStorePath(folder) && !Path.IsPathRooted(path))
            return $"{folder.TrimEnd('/')}/{path}";

        var isLocal = path.Length > 0 && !path.Contains("://", StringComparison.Ordinal) && !path.Contains('\0', StringComparison.Ordinal);
        if (isLocal && Path.Combine(folder, path) is var full && Path.IsPathFullyQualified(full))
            return Path.GetFullPath(full);
        throw reader.Error("Give an absolute path that all silos share, or a path in a store.");
    }

    /// <summary>Reads the name of a connection string, and the comma after it. The error does not quote what may be a password.</summary>
    public static string Server(StatementReader reader)
    {
        var name = reader.Text();
        if (name.Length == 0 || !name.All(letter => char.IsLetterOrDigit(letter) || letter is '_' or '-' or '.'))
        {
            throw new SqlFailedException(
                "SQL reaches only servers that the silos know. Set ConnectionStrings:NAME on each silo, and give that NAME.");
        }

        reader.Expect(",");
        return name;
    }

    private static StreamOrder Alter(StatementReader reader, string name) => reader.Take("START") ? new StartStream(name)
        : reader.Take("STOP") ? new StopStream(name)
        : reader.Take("SKIP") ? new SkipEvent(name)
        : reader.Take("REFRESH") ? new RefreshTables(name, reader.IsAtEnd ? [] : TableNames(reader))
        : reader.Take("REMOVE") ? new RemoveCopies(name, TableNames(reader))
        : reader.Take("ADD") ? Copies(reader, name)
        : reader.Take("SET", "(", "wait_for_rows", "=", "false", ")") ? new StopWaiting(name)
        : throw reader.Expected("START, STOP, SKIP, REFRESH, ADD, REMOVE or SET (wait_for_rows = false)");

    private static string[] TableNames(StatementReader reader)
    {
        List<string> names = [reader.TableName()];
        while (reader.Take(","))
            names.Add(reader.TableName());

        return [.. names];
    }

    private static CreateStream Create(StatementReader reader, SqlQuestion question)
    {
        var (mayExist, name) = (reader.Take("IF", "NOT", "EXISTS"), reader.TableName());
        if (name.Length is 0 or > MaxNameLength || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_'))
            throw new SqlFailedException($"'{name}' cannot name a stream. Use 1 to {MaxNameLength} ASCII letters, digits and _.");

        var sink = reader.Take("INTO") ? WithKeysAndChanges(reader, Sink(reader, question.Folder)) : null;
        var letters = reader.Take("DEAD", "LETTERS", "INTO") ? Sink(reader, question.Folder) : null;
        TimeSpan? keep = reader.Take("KEEP") ? Duration(reader) : null;
        var options = StreamOptions.Parse(reader, sink?.Kind == SqlSinkKind.KeyedTable);
        if (sink is null && keep is null && reader.Take("MIRROR"))
        {
            var given = Copies(reader, name);
            var copies = given.CopiesWith(options.Prefix);
            return new(name, mayExist, given.Sources, question) { Copies = copies, DeadLetters = letters, Options = options };
        }

        if (!reader.Take("AS"))
            throw reader.Expected("INTO, DEAD LETTERS INTO, KEEP, WITH or AS, in this order");

        var (sources, query) = Query(reader, question);
        return new CreateStream(name, mayExist, sources, query) { Sink = sink, DeadLetters = letters, Keep = keep, Options = options };
    }

    private static AddCopies Copies(StatementReader reader, string stream)
    {
        var (sources, names) = (new List<SqlSource>(), new List<string?>());
        do
        {
            var source = reader.Sees("follow_postgres", "(")
                ? FollowCall.Parse(reader, "", isCopy: true)
                : throw reader.Expected("follow_postgres(...)");
            if (SchemaTables.IsPattern(source.Name) && (reader.Sees("AS") || source.Columns.Length > 0))
                throw reader.Error("A schema takes neither types nor AS. Name such a table separately, beside its schema.");

            sources.Add(source);
            names.Add(reader.Take("AS") ? reader.TableName() : null);
        }
        while (reader.Take(","));

        return new(stream, [.. sources], [.. names]);
    }

    private static (SqlSource[] Sources, SqlQuestion Query) Query(StatementReader reader, SqlQuestion question)
    {
        var text = question.Text.ToCharArray();
        text.AsSpan(..reader.Next.Start).Fill(' ');
        var sources = new List<SqlSource>();
        while (!reader.IsAtEnd)
        {
            if (FollowCall.IsNext(reader))
            {
                var arguments = reader.Peek(1).End;
                sources.Add(sources.Count < MaxSources
                    ? FollowCall.Parse(reader, question.Folder)
                    : throw reader.Error($"A query can follow up to {MaxSources} sources. Divide it into several streams."));
                var room = text.AsSpan(arguments..reader.Peek(-1).Start);
                room.Fill(' ');
                if (!(sources.Count - 1).TryFormat(room, out _, provider: CultureInfo.InvariantCulture) && room.Length > 0)
                    throw reader.Error("Put this name in single quotes.");
            }
            else if (OtherDialect(reader) is { } remedy)
            {
                throw reader.Error(remedy);
            }
            else
            {
                reader.Expect(reader.Next.Kind != SqlTokenKind.Parameter ? reader.Next.Text : throw reader.Error(
                    "A stream's query cannot have parameters, because only its text is stored. Write the value in the text."));
            }
        }

        return sources.Count == 0
            ? throw new SqlFailedException(
                $"The query follows no source. Read one with follow('/data/*.jsonl'), or {string.Join(", ", FollowCall.Functions[1..])}.")
            : ([.. sources], reader.Query(new string(text.AsSpan(..reader.Peek(-1).End))));
    }

    /// <summary>The remedy if syntax of another stream processor comes next; otherwise null.</summary>
    private static string? OtherDialect(StatementReader reader) =>
        reader.Sees(",", "DESCRIPTOR", "(") ? $"Windows take neither TABLE nor DESCRIPTOR. {EventTimeBinder.Usage}"
        : reader.Sees("FOR", "SYSTEM_TIME") ? "Join the version of an event's time with ASOF JOIN ... ON key = key AND time >= time."
        : reader.Sees("EMIT", "CHANGES", "") ? "Remove EMIT CHANGES. A stream always keeps its view up to date."
        : reader.Sees("INTO") && !reader.Peek(-1).Is(".") && !reader.Peek(-1).Is("AS")
            ? "Name the sink before the query: CREATE STREAM name INTO sink AS SELECT ..."
        : null;

    private static SqlSink Sink(StatementReader reader, string folder)
    {
        if (reader.Take("TABLE"))
            return new(SqlSinkKind.Table, reader.TableName()) { PartitionBy = reader.Take("PARTITIONED", "BY") ? [.. reader.Names()] : [] };

        var isKafka = reader.Take("KAFKA", "(");
        if (isKafka || reader.Take("POSTGRES", "("))
        {
            var (server, name) = (Server(reader), reader.Text());
            reader.Expect(")");
            return new(isKafka ? SqlSinkKind.Kafka : SqlSinkKind.Postgres, name) { Server = server };
        }

        var path = reader.Next.Kind is SqlTokenKind.Literal or SqlTokenKind.Parameter
            ? FullPath(reader, folder)
            : throw reader.Expected("'file', TABLE name, KAFKA('brokers', 'topic') or POSTGRES('database', 'table')");
        return (path.AsSpan().ContainsAny('*', '?') ? "" : Path.GetExtension(path).ToUpperInvariant()) switch
        {
            ".JSON" or ".JSONL" or ".NDJSON" => new(SqlSinkKind.Json, path),
            ".CSV" => new(SqlSinkKind.Csv, path),
            _ => throw reader.Error("A stream appends to one file whose name ends with .jsonl or .csv. For Parquet, use INTO TABLE name."),
        };
    }

    private static SqlSink WithKeysAndChanges(StatementReader reader, SqlSink sink)
    {
        string[] keys = reader.Take("KEY") ? [.. reader.Names()] : [];
        var change = reader.Take("CHANGES", "AS") ? reader.Name() : null;
        var isSupported = (sink.Kind, keys.Length, change)
            is (_, 0, _) or (SqlSinkKind.Kafka, 1, _) or (SqlSinkKind.Postgres or SqlSinkKind.Table, _, null);
        if (!isSupported)
            throw reader.Error("KEY names one column for Kafka, or identifies the rows of a table or of PostgreSQL without CHANGES AS.");
        var kind = sink.IsTable && keys.Length > 0 ? SqlSinkKind.KeyedTable : sink.Kind;
        return sink with { Kind = kind, Keys = keys, ChangeColumn = change };
    }

    private static TimeSpan Duration(StatementReader reader) =>
        TryDuration(reader) ?? throw reader.Expected("NOTHING, or up to 100000 SECONDS, MINUTES, HOURS or DAYS");

    public static TimeSpan? TryDuration(StatementReader reader)
    {
        TimeSpan? unit = reader.Peek(1).Text.ToUpperInvariant() switch
        {
            "SECOND" or "SECONDS" => TimeSpan.FromSeconds(1),
            "MINUTE" or "MINUTES" => TimeSpan.FromMinutes(1),
            "HOUR" or "HOURS" => TimeSpan.FromHours(1),
            "DAY" or "DAYS" => TimeSpan.FromDays(1),
            _ => null,
        };
        return reader.Take("NOTHING") ? TimeSpan.Zero
            : unit is not null && int.TryParse(reader.Next.Text, CultureInfo.InvariantCulture, out var count) && count <= MaxUnits
                && reader.Take(reader.Next.Text, reader.Peek(1).Text) ? unit.Value * count
            : null;
    }
}
