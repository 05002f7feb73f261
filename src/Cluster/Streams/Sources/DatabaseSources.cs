using System.Text.Json.Serialization;
using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Streams;

/// <summary>A row of one of a source's tables. The row of a <see cref="ChangeKind.Clear"/> has no values.</summary>
/// <param name="Table">The table's number in its source.</param>
/// <param name="Values">For SQL, <see cref="TextValues"/>, of which an old row has only the key. For C#, the serialized row.</param>
/// <param name="Layout">In a row without values: what a plain copy needs to know of the following rows, as JSON.</param>
internal sealed record DatabaseRow(int Table, byte[] Values, string? Layout = null);

/// <summary>A column of a PostgreSQL table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type in DuckDB.</param>
/// <param name="Number">Its place in the table.</param>
/// <param name="Default">For a column that was added after the snapshot, its value in the earlier rows.</param>
internal sealed record DatabaseColumn(string Name, string Type, int Number, string? Default = null)
{
    /// <summary>Its type in PostgreSQL, if a table would store its values as text, and they are not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SourceType { get; init; }
}

/// <summary>The columns that are read from a table. The first <paramref name="Keys"/> of them are its primary key.</summary>
internal sealed record TableLayout(DatabaseColumn[] Columns, int Keys);

/// <summary>A PostgreSQL table that a SQL stream follows.</summary>
/// <param name="Name">Its name in SQL.</param>
/// <param name="Types">The types that the user chose for some columns.</param>
/// <param name="Layout">Null for a plain copy, which reads all columns, including those that are added later.</param>
internal sealed record DatabaseTable(string Name, SqlField[] Types, TableLayout? Layout)
{
    public string? ChosenFor(string column) => Array.Find(Types, chosen => chosen.Name == column)?.Type;
}

/// <summary>The changes of several tables through one replication slot, as text.</summary>
internal sealed record PostgresTables(string Database, DatabaseTable[] Tables) : StreamSource<RowChange<DatabaseRow>>;

/// <summary>The changes of all <see cref="LiveRows{T}"/> of one database, through one replication slot.</summary>
/// <typeparam name="TRows">A pair of the first row type and a pair for the rest. The list ends with <see cref="bool"/>.</typeparam>
/// <param name="Database">The name of a connection string, or a connection string.</param>
/// <param name="Tables">The tables.</param>
/// <param name="Forms">The form of each row type. A build with other tables or types has another source, and takes a new snapshot.</param>
internal sealed record PostgresTables<TRows>(string Database, string[] Tables, string[] Forms) : StreamSource<RowChange<DatabaseRow>>;
