using Cluster.Formats;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs.Files;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>The end of the file that an output was last rotated to.</summary>
/// <param name="Name">Its path.</param>
/// <param name="Modified">When it was last written to.</param>
/// <param name="Tail">Its text from the requested offset, or null if it ends before that offset.</param>
internal sealed record RotatedOutput(string Name, DateTime Modified, byte[]? Tail)
{
    /// <summary>Reads from the newest generation that is not empty. Null if there is none.</summary>
    /// <exception cref="InputException">It cannot be read.</exception>
    public static RotatedOutput? Read(string output, long from, int length)
    {
        var generations = new RotatedLogs().Of(Path.GetDirectoryName(output)!, [Path.GetFileName(output)])
            .Where(name => !RotatedLogs.IsCompressed(name) || !File.Exists(Path.ChangeExtension(name, null)));
        foreach (var name in generations.OrderByDescending(File.GetLastWriteTimeUtc))
        {
            using var file = TextFile.Open(name, TextFormat.Plain, workbooks: null);
            if (file.Read(0, 1).Length > 0)
            {
                var reaches = from == 0 || file.Read(from - 1, 1).Length > 0;
                return new RotatedOutput(name, File.GetLastWriteTimeUtc(name), reaches ? file.Read(from, length) : null);
            }
        }

        return null;
    }

    /// <summary>Whether this is a copy of the given file. After a rename, the replacement is newer than the rotated file.</summary>
    public bool IsCopyOf(FileKey? file) => file is { Inode: 0, Born: var ticks } // A key without an inode holds ticks.
        ? Modified.Ticks > ticks
        : (Modified - DateTime.UnixEpoch).TotalNanoseconds > file?.Born;
}
