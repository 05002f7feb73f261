namespace Cluster.Sql;

/// <summary>The result of a query in the stream format of Apache Arrow, which programs read column by column and without converting each value.</summary>
public sealed class SqlArrowTable
{
    internal SqlArrowTable(byte[] table, string silo, TimeSpan duration, SqlPlan? plan) => (Content, IsCut, Silo, Duration, Plan) = (table.AsMemory(0, table.Length - 1), table[^1] == 1, silo, duration, plan);

    /// <summary>The schema and the record batches: <c>new ArrowStreamReader(table.Content)</c> of the package <c>Apache.Arrow</c> reads them.</summary>
    public ReadOnlyMemory<byte> Content { get; }

    /// <summary>Whether the query gave more rows than <see cref="SqlQuery.MaxRows"/>, and the rest was left out.</summary>
    public bool IsCut { get; }

    /// <summary>The name of the silo that ran the query.</summary>
    public string Silo { get; }

    /// <summary>How long that silo took, without the way to it and back.</summary>
    public TimeSpan Duration { get; }

    /// <summary>How the silos shared the query; null when they run an older version.</summary>
    public SqlPlan? Plan { get; }

    /// <inheritdoc cref="SqlTable.Warnings"/>
    public IReadOnlyList<string> Warnings { get; internal init; } = [];
}
