using Cluster.Shared;

namespace Cluster.Query;

/// <summary>The folder to which DuckDB spills data that exceeds its memory limit. DuckDB creates it on demand.</summary>
internal static class SpillFolder
{
    public static void Delete(string folder)
    {
        try
        {
            Disk.DeleteFolder(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder does not exist, or DuckDB is still writing to it. Any leftovers are in the system's temporary folder.
        }
    }
}
