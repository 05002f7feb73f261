namespace Cluster.OrleansTransactions;

/// <summary>Options for moving states between the two engines. Bound from the <c>Cluster:OrleansTransactions</c> section.</summary>
public sealed class OrleansTransactionsOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:OrleansTransactions";

    /// <summary>Gets or sets what happens with the storage that Orleans' engine used. The default is to import from it.</summary>
    public OldStorageUse OldStorage { get; set; }

    /// <summary>Gets or sets what happens with a state that both engines have changed. By default, its use fails.</summary>
    public StateConflictRule OnConflict { get; set; }
}
