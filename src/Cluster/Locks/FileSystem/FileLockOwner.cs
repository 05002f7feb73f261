using System.Text.Json;
using Cluster.Locks.Local;

namespace Cluster.Locks.FileSystem;

/// <summary>Identifies a lock's holder, for operators and for waiters that can check whether its process has exited.</summary>
internal sealed record FileLockOwner(ProcessIdentity Process, DateTimeOffset GrantedAt, TimeSpan Lease)
{
    /// <summary>The heartbeat counter has a fixed width, so that it can be overwritten in place.</summary>
    private const int BeatWidth = 20;

    /// <summary>Formats two lines: the heartbeat counter, which is overwritten separately, and the owner as JSON.</summary>
    public string Write() => $"{WriteBeat(0)}\n{JsonSerializer.Serialize(this)}\n";

    public static string WriteBeat(long count) => count.ToString(System.Globalization.CultureInfo.InvariantCulture).PadLeft(BeatWidth);

    /// <summary>Parses an owner file. Returns null if it is incomplete.</summary>
    public static FileLockOwner? TryRead(string text)
    {
        if (text.Length <= BeatWidth)
            return null;
        try
        {
            return JsonSerializer.Deserialize<FileLockOwner>(text.AsSpan(BeatWidth));
        }
        catch (JsonException)
        {
            return null; // the writer was killed mid-write, or is still writing
        }
    }
}
