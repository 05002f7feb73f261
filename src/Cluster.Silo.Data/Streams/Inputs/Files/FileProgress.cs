using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Migrations;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>How far the files of a part have been read. It is stored as JSON.</summary>
/// <param name="Files">The files.</param>
/// <param name="UntrackedUntil">A log's generations up to this time, in UTC ticks, may have been read without being listed here.</param>
internal sealed record FilesPosition(FileProgress[] Files, long UntrackedUntil)
{
    /// <summary>The unreadable files that have been set aside, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FileKey[]? SetAside { get; init; }

    public static FilesPosition Parse(string? text) => text is null
        ? new([], 0)
        : JsonSerializer.Deserialize<FilesPosition>(FilePositionMigration.Apply(text, TimeProvider.System.GetUtcNow()))!;
}

/// <summary>How far a file has been read.</summary>
/// <param name="Path">The file's last known path.</param>
/// <param name="Key">The file's identity.</param>
internal sealed record FileProgress(string Path, FileKey Key)
{
    /// <summary>The offset up to which all records have been emitted, in bytes of the undecoded text.</summary>
    public long At { get; init; }

    /// <summary>The number of records after that offset that have also been emitted.</summary>
    public int Taken { get; init; }

    /// <summary>The offset up to which the file has been read.</summary>
    public long Seen { get; init; }

    /// <summary>A hash of the beginning of what has been read.</summary>
    public ulong Start { get; init; }

    /// <summary>A hash of the end of what has been read.</summary>
    public ulong End { get; init; }

    /// <summary>Whether the last line was taken without a line feed, which may still come.</summary>
    public bool IsCut { get; init; }

    /// <summary>The number of line feeds before <see cref="At"/>; null if they have not been counted.</summary>
    public long? Lines { get; init; }

    /// <summary>Whether the last read ended before the end of the file.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasRest { get; init; }

    /// <summary>Whether the file left its path after it was read to its end, or an operator has skipped its gap.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasLeft { get; init; }

    /// <summary>Whether another file may, by its name, be this one after it was replaced, copied or compressed.</summary>
    public bool MayHaveBecome(string other) => other == Path || RotatedLogs.MayBeCopy(other, Path) || RotatedLogs.IsCompressed(other);
}
