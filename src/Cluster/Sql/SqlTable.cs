using Cluster.Sql.Protocol;

namespace Cluster.Sql;

/// <summary>A column of a result.</summary>
/// <param name="Name">Its name, as the query gives it.</param>
/// <param name="Type">DuckDB's type, such as <c>Integer</c>, <c>Varchar</c> or <c>Timestamp</c>.</param>
public sealed record SqlColumn(string Name, string Type);

/// <summary>The result of a query whose columns are not known beforehand.</summary>
public sealed class SqlTable
{
    private SqlTable(IReadOnlyList<SqlColumn> columns, IReadOnlyList<IReadOnlyList<object?>> rows, bool isCut)
    {
        Columns = columns;
        Rows = rows;
        IsCut = isCut;
    }

    /// <summary>The columns in order.</summary>
    public IReadOnlyList<SqlColumn> Columns { get; }

    /// <summary>
    /// The rows in order, each with a value for each column: numbers in the type of the column, text, <see cref="DateTime"/>, <see cref="DateTimeOffset"/>,
    /// <see cref="DateOnly"/>, <see cref="TimeOnly"/>, <see cref="TimeSpan"/>, <see cref="Guid"/>, bytes, null, <c>List&lt;object?&gt;</c>, and
    /// <c>Dictionary&lt;string, object?&gt;</c> for structs and maps. Sums of integers are <see cref="System.Numerics.BigInteger"/>.
    /// A row is decoded each time it is read: keep it if you need it again.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<object?>> Rows { get; }

    /// <summary>Whether the query gave more rows than <see cref="SqlQuery.MaxRows"/>, and the rest was left out.</summary>
    public bool IsCut { get; }

    /// <summary>The name of the silo that ran the query.</summary>
    public string Silo { get; private init; } = "";

    /// <summary>How long that silo took, without the way to it and back.</summary>
    public TimeSpan Duration { get; private init; }

    /// <summary>How the silos shared the query; null when they run an older version.</summary>
    public SqlPlan? Plan { get; private init; }

    /// <summary>
    /// What may make the result differ from the one that was meant, such as a totals row in a file. Each warning names its file.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; internal set; } = [];

    /// <param name="bytes">See <see cref="SqlTableFormat"/>.</param>
    /// <param name="silo">The silo that ran the query.</param>
    /// <param name="duration">How long it took.</param>
    /// <param name="plan">How the silos shared it.</param>
    internal static SqlTable Read(byte[] bytes, string silo = "", TimeSpan duration = default, SqlPlan? plan = null)
    {
        var stream = new MemoryStream(bytes);
        using var reader = new BinaryReader(stream);
        var version = reader.ReadByte();
        if (version != SqlTableFormat.Version)
        {
            throw new InvalidDataException($"A silo sent a result in format {version}; this version reads {SqlTableFormat.Version}. Use the client library in the silos' version.");
        }

        var columns = new SqlColumn[reader.ReadInt32()];
        for (var i = 0; i < columns.Length; i++)
        {
            columns[i] = new SqlColumn(reader.ReadString(), reader.ReadString());
        }

        var rows = reader.ReadInt32();
        var isCut = reader.ReadBoolean();
        return new SqlTable(columns, new SqlRows(bytes, (int)stream.Position, columns.Length, rows), isCut) { Silo = silo, Duration = duration, Plan = plan };
    }
}
