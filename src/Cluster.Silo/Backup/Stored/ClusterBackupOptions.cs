using System.ComponentModel.DataAnnotations;

namespace Cluster.Silo;

/// <summary>Options for automatic backups. Bound from the <c>Cluster:Backup</c> section, which must be the same on all silos.</summary>
public sealed class ClusterBackupOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string SectionName = "Cluster:Backup";

    private const string OutOfRange = SectionName + ":{0} must be between {1} and {2}.";

    /// <summary>Gets or sets a folder in a store, such as <c>store://vault/backups</c>. Without it, no backups are taken.</summary>
    public string? Path { get; set; }

    /// <summary>Gets or sets how often a backup is taken. The default is one day.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "14.00:00:00", ErrorMessage = OutOfRange + " One day is 1.00:00:00.")]
    public TimeSpan Period { get; set; } = TimeSpan.FromDays(1);

    /// <summary>Gets or sets how many backups are kept. The default is 7.</summary>
    [Range(1, 1000, ErrorMessage = OutOfRange)]
    public int Keep { get; set; } = 7;

    /// <summary>Gets or sets whether the backups include the managed tables. The default is true.</summary>
    public bool Tables { get; set; } = true;
}
