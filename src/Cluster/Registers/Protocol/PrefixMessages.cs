namespace Cluster.Registers.Protocol;

/// <summary>How far a watcher has followed one silo.</summary>
/// <param name="Feed">Identifies the silo's record of changes under the prefix. It is another one after a restart.</param>
/// <param name="Position">The last change of that record that the watcher knows.</param>
/// <param name="Epochs">For each of the 64 shards, the epoch under which the silo's replica was listed and still votes; else 0.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixCursor")]
internal sealed record PrefixCursor([property: Id(0)] Guid Feed, [property: Id(1)] long Position, [property: Id(2)] long[] Epochs);

/// <summary>Asks one silo which registers under a prefix its replicas have changed.</summary>
/// <param name="Prefix">How the names begin.</param>
/// <param name="Durability">Which registers are meant.</param>
/// <param name="Cursor">From the silo's last answer; null at first.</param>
/// <param name="Open">Registers to describe again, since a change of them was undecided.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixQuestion")]
internal sealed record PrefixQuestion(
    [property: Id(0)] string Prefix,
    [property: Id(1)] RegisterDurability Durability,
    [property: Id(2)] PrefixCursor? Cursor,
    [property: Id(3)] string[] Open);

/// <summary>The newest that one replica holds of a register. It only says what is worth a strong read: the replica may lag.</summary>
/// <param name="Name">The register.</param>
/// <param name="Version">The version that a read would return for it.</param>
/// <param name="HasValue">Whether there is a value, expired or not.</param>
/// <param name="IsOpen">Whether it is undecided. It may take effect without this replica ever learning that.</param>
/// <param name="Lasts">How long until the value expires; null if it never does.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixHint")]
internal readonly record struct PrefixHint(
    [property: Id(0)] string Name,
    [property: Id(1)] RegisterVersion Version,
    [property: Id(2)] bool HasValue,
    [property: Id(3)] bool IsOpen,
    [property: Id(4)] TimeSpan? Lasts);

/// <summary>A silo's answer to a <see cref="PrefixQuestion"/>.</summary>
/// <param name="Cursor">For the next question.</param>
/// <param name="Quorums">For each of the 64 shards, how many replicas are a quorum.</param>
/// <param name="Listed">The shards, 0 to 63, whose registers under the prefix are all among the hints.</param>
/// <param name="Hints">The registers that were listed, have changed, or were asked about.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixNews")]
internal sealed record PrefixNews(
    [property: Id(0)] PrefixCursor Cursor,
    [property: Id(1)] int[] Quorums,
    [property: Id(2)] int[] Listed,
    [property: Id(3)] PrefixHint[] Hints);

/// <summary>What comes back from the silo that passed a question on.</summary>
/// <param name="Silos">The names of the silos that run.</param>
/// <param name="News">Null when the silo that was asked for is not among them.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixReply")]
internal sealed record PrefixReply([property: Id(0)] string[] Silos, [property: Id(1)] PrefixNews? News);
