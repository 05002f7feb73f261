namespace Cluster.Shared;

internal static class ScratchFile
{
    /// <summary>Opens an empty file that only this process can read, and that disappears with it or when it is closed.</summary>
    public static FileStream Create()
    {
        var path = Path.GetTempFileName();
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, 64 << 10);
        File.Delete(path);
        return file;
    }
}
