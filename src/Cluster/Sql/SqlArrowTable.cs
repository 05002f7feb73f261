namespace Cluster.Sql;

/// <summary>A query result in the Apache Arrow streaming format, which can be read by column without converting each value.</summary>
public sealed class SqlArrowTable
{
    internal SqlArrowTable(byte[] table, string silo, TimeSpan duration, SqlPlan plan) =>
        (Content, IsCut, Silo, Duration, Plan) = (table.AsMemory(0, table.Length - 1), table[^1] == 1, silo, duration, plan);

    /// <summary>
    /// Gets the schema and record batches. Read them with <c>new ArrowStreamReader(table.Content)</c>, from the <c>Apache.Arrow</c>
    /// package.
    /// </summary>
    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>Gets whether the result was truncated to <see cref="SqlQuery.MaxRows"/> rows.</summary>
    public bool IsCut { get; }

    /// <summary>Gets the name of the silo that ran the query.</summary>
    public string Silo { get; }

    /// <summary>Gets how long the query took on that silo, excluding the network round trip.</summary>
    public TimeSpan Duration { get; }

    /// <summary>Gets how the query was split across silos.</summary>
    public SqlPlan Plan { get; }

    /// <inheritdoc cref="SqlTable.Warnings"/>
    public IReadOnlyList<string> Warnings { get; internal init; } = [];
}
