using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Delta;

/// <summary>The rows of a Delta Lake table, as one part. A query worker converts them to JSON lines.</summary>
internal sealed class TableSource<T>(
    TableRows<T> rows, TableCatalog catalog, DeltaTables tables, QueryWorkers workers, FileStores stores, TimeProvider time)
    : IJsonSource<T>, ITypedSource
{
    public Func<byte[], T>? Parse { get; set; }

    /// <summary>The columns that every version must have. Null reads whichever it has.</summary>
    public IReadOnlyList<SqlField>? Columns { get; set; }

    /// <summary>Whether a version may have no other columns than <see cref="Columns"/>.</summary>
    public bool ReadsAll { get; set; }

    public TypeWatch? Types { get; set; }

    /// <summary>How many rows one query converts.</summary>
    public int PageRows { get; set; } = 500_000;

    public string Name => rows.Table;

    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => new(["rows"]);

    public async ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken)
    {
        var newest = await NewestAsync(cancellationToken);
        var start = position is null
            ? new TablePosition(newest.State.Metadata!.Id, newest.Version, IsFirst: true)
            : JsonSerializer.Deserialize<TablePosition>(position)!;
        var record = Parse is null ? new JsonRecord(typeof(T), JsonOrigin.Input) : null;
        return new TableReader<T>(this, tables, start, Parse ?? (json => (T)record!.Parse(json)!), time);
    }

    /// <exception cref="ClusterException">The query cannot use the source types that the table has now.</exception>
    public async Task<TableSnapshot> NewestAsync(CancellationToken cancellationToken)
    {
        var table = await catalog.ReadAsync(Name, null, cancellationToken);
        var typed = (Columns ?? []).Select(column => (column.Name, column.SourceType, table.Schema.Find(column.Name)?.SourceType));
        if (Types is not null)
            await Types.SeeAsync(Name, typed, cancellationToken);

        return table;
    }

    /// <summary>Writes a page of the files' rows, in order, to a new folder. Returns the path of the JSON lines.</summary>
    public async Task<string> ConvertAsync(
        TableSnapshot table, IReadOnlyList<TableFile> files, long offset, string folder, CancellationToken cancellationToken)
    {
        var columns = Columns ?? [.. table.Schema.Columns.Select(column => new SqlField(column.Name, column.SqlType))];
        if (columns.FirstOrDefault(column => !Has(table.Schema.Find(column.Name), column.Type)) is { } lost)
        {
            throw new TableException(
                $"Version {table.Version} of the table {Name} has no column {lost.Name} of type {lost.Type}. Create the stream again.");
        }

        if (ReadsAll && table.Schema.Columns.Count > columns.Count)
        {
            throw new TableException($"The query uses all columns, but version {table.Version} of the table {Name} has new ones. "
                + "Create the stream again. A query that names its columns ignores new ones.");
        }

        var inputs = new QueryInputs();
        inputs.Tables.Add(await TableInputs.PinAsync(Name, table, files, new StoreListing(stores, inputs), cancellationToken));
        var text = $"SELECT {string.Join(", ", columns.Select(AsText))} "
            + $"FROM (FROM {SqlText.Identifier(Name)} LIMIT {PageRows} OFFSET {offset})";
        var question = new SqlQuestion(text, new byte[sizeof(int)], "", 0)
        {
            Inputs = inputs,
            Output = JsonSerializer.Serialize(new QueryOutput { Format = "json", Folder = folder }),
        };
        var answer = await workers.RunAsync(question, cancellationToken);
        var written = answer.Table ?? throw new TableException($"The table {Name} cannot be read: {answer.Error}");
        return Path.Combine(folder, JsonSerializer.Deserialize<WrittenRows>(written)!.Files[0].Path);
    }

    private static bool Has(TableColumn? column, string type) => type == column?.SqlType || type == column?.DeclaredType;

    /// <summary>Spells a value as System.Text.Json does.</summary>
    private static string ForDotNet(SqlType type, string value) => type.Text switch
    {
        "BLOB" => $"to_base64({value})",
        "FLOAT" or "DOUBLE" => $"CASE WHEN isnan({value}) THEN 'NaN' ELSE replace({value}::VARCHAR, 'inf', 'Infinity') END",
        _ => value,
    };

    /// <summary>Numbers become strings, since DuckDB reads the fractions of JSON as doubles.</summary>
    private string AsText(SqlField column)
    {
        var type = new SqlType(column.Type).With(leaf => leaf.Text == "BOOLEAN" ? leaf.Text : "VARCHAR", _ => "VARCHAR");
        var name = SqlText.Identifier(column.Name);
        return $"({(Parse is null ? new SqlType(column.Type).Convert(name, ForDotNet) : name)})::{type} AS {name}";
    }
}
