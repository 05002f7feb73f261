namespace Cluster.Silo.Health;

/// <summary>A part of the silo that stores data on disks.</summary>
internal interface IDiskStatus
{
    /// <summary>Names a full disk and the remedy, or returns null. It may block.</summary>
    string? FindFullDisk();
}
