namespace Cluster.Data;

/// <summary>
/// Converts text into pairs of a key (bytes) and a value (a 64-bit integer). Derive from this class to write a custom job. The text arrives
/// as UTF-8 without a byte order mark, regardless of the file's encoding and compression. Invalid text fails the job: see
/// <see cref="JobOptions.Encoding"/>. Each instance processes one split and is called by one thread at a time.
/// </summary>
public abstract class Mapper
{
    /// <summary>Receives the job's settings. Called once, before the first call to <see cref="Map"/>.</summary>
    public virtual void Configure(IReadOnlyDictionary<string, string> settings)
    {
    }

    /// <summary>
    /// Processes the next chunk of a split. A chunk consists of whole lines, each ending in LF, except that the file's last line may lack
    /// it. The span is valid only during the call.
    /// </summary>
    public abstract void Map(ReadOnlySpan<byte> lines, MapOutput output);

    /// <summary>
    /// Handles the end of a file. Called once per file, in the split that contains the end of the file, after its last chunk. LF is a line
    /// separator, so a file that is empty or ends in LF has an empty last line, which is not passed to <see cref="Map"/>.
    /// </summary>
    public virtual void EndFile(bool lastLineIsEmpty, MapOutput output)
    {
    }
}
