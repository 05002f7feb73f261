namespace Cluster.Silo.Storage.Log;

/// <summary>The disk is full, and the record was definitely not appended. The log accepts records again once there is space.</summary>
internal sealed class LogFullException(string path, Exception innerException)
    : IOException(
        $"No room for the log in {path}: {innerException.Message}. The record was not appended; free space and try again.", innerException)
{
    private const int LinuxNoSpace = 28;
    private const int LinuxQuota = 122;
    private const int MacQuota = 69;
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDiskFull = unchecked((int)0x80070070);

    /// <summary>Whether an I/O failure means that the disk is full or a quota is exceeded.</summary>
    public static bool Describes(IOException exception) => exception.HResult switch
    {
        LinuxNoSpace => true,
        LinuxQuota => OperatingSystem.IsLinux(),
        MacQuota => OperatingSystem.IsMacOS(),
        WindowsHandleDiskFull or WindowsDiskFull => true,
        _ => false,
    };
}
