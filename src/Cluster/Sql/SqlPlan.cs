namespace Cluster.Sql;

/// <summary>Describes how the silos ran a query.</summary>
/// <param name="Reason">A human-readable sentence that explains how the query was split, or why it was not.</param>
/// <param name="Parts">The work that each silo did. A query that was not split has one part.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlPlan")]
public sealed record SqlPlan([property: Id(0)] string Reason, [property: Id(1)] IReadOnlyList<SqlPlanPart> Parts)
{
    /// <summary>Gets whether the query ran as several parts, on one or more silos.</summary>
    public bool IsSplit => Parts.Count > 1;
}

/// <summary>A part of a query.</summary>
/// <param name="Silo">The name of the silo that ran the part.</param>
/// <param name="Reads">The portion of the split table that the part read, or "all" if no table was split.</param>
/// <param name="Duration">How long the part took.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.SqlPlanPart")]
public sealed record SqlPlanPart([property: Id(0)] string Silo, [property: Id(1)] string Reads, [property: Id(2)] TimeSpan Duration);
