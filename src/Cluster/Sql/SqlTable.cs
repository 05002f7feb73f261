namespace Cluster.Sql;

/// <summary>A column of a query result.</summary>
/// <param name="Name">The column name, as given by the query.</param>
/// <param name="Type">The DuckDB type, such as <c>Integer</c>, <c>Varchar</c> or <c>Timestamp</c>.</param>
public sealed record SqlColumn(string Name, string Type);

/// <summary>The result of a query whose columns are not known in advance.</summary>
public sealed class SqlTable
{
    private SqlTable(IReadOnlyList<SqlColumn> columns, IReadOnlyList<IReadOnlyList<object?>> rows, bool isCut)
    {
        Columns = columns;
        Rows = rows;
        IsCut = isCut;
    }

    /// <summary>Gets the columns, in order.</summary>
    public IReadOnlyList<SqlColumn> Columns { get; }

    /// <summary>
    /// Gets the rows, in order, each with one value per column. A row is decoded on every access, so keep it if you need it again.
    /// </summary>
    /// <remarks>
    /// A value is null, a number of the column's type, a string, bytes, a <see cref="DateTime"/>, <see cref="DateTimeOffset"/>,
    /// <see cref="DateOnly"/>, <see cref="TimeOnly"/>, <see cref="TimeSpan"/> or <see cref="Guid"/>, a <c>List&lt;object?&gt;</c>, or a
    /// <c>Dictionary&lt;string, object?&gt;</c> for structs and maps. Sums of integers are <see cref="System.Numerics.BigInteger"/>.
    /// </remarks>
    public IReadOnlyList<IReadOnlyList<object?>> Rows { get; }

    /// <summary>Gets whether the result was truncated to <see cref="SqlQuery.MaxRows"/> rows.</summary>
    public bool IsCut { get; }

    /// <summary>Gets the name of the silo that ran the query.</summary>
    public string Silo { get; private init; } = "";

    /// <summary>Gets how long the query took on that silo, excluding the network round trip.</summary>
    public TimeSpan Duration { get; private init; }

    /// <summary>Gets how the query was split across silos.</summary>
    public SqlPlan Plan { get; private init; } = new("", []);

    /// <summary>
    /// Gets warnings that the result may not be what you intended, for example because a file has a totals row. Each warning names its
    /// file.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>
    /// Decodes a result: the columns (their number, then the name and type of each), the number of rows, whether rows were left out, and
    /// the cells row by row (see <see cref="Protocol.SqlValues"/>).
    /// </summary>
    internal static SqlTable Read(byte[] bytes, SqlAnswer? answer = null)
    {
        var stream = new MemoryStream(bytes);
        using var reader = new BinaryReader(stream);
        var columns = new SqlColumn[reader.ReadInt32()];
        for (var i = 0; i < columns.Length; i++)
            columns[i] = new SqlColumn(reader.ReadString(), reader.ReadString());

        var rows = reader.ReadInt32();
        var isCut = reader.ReadBoolean();
        return new SqlTable(columns, new SqlRows(bytes, (int)stream.Position, columns.Length, rows), isCut)
        {
            Silo = answer?.Silo ?? "",
            Duration = answer?.Duration ?? default,
            Plan = answer?.Plan ?? new SqlPlan("", []),
            Warnings = answer?.Warnings ?? [],
        };
    }
}
