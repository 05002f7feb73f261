namespace Cluster.Registers.Protocol;

/// <summary>How far a watcher has followed one silo.</summary>
/// <param name="Feed">Identifies the silo's change feed for the prefix. A restart creates a new feed.</param>
/// <param name="Position">The last change in that feed that the watcher has received.</param>
/// <param name="Epochs">For each of the 64 shards, the epoch under which the silo's replica was listed and still votes; else 0.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixCursor")]
internal sealed record PrefixCursor([property: Id(0)] Guid Feed, [property: Id(1)] long Position, [property: Id(2)] long[] Epochs);

/// <summary>Asks one silo which registers under a prefix its replicas have changed.</summary>
/// <param name="Prefix">The name prefix.</param>
/// <param name="Durability">The durability of the watched registers.</param>
/// <param name="Cursor">The cursor from the silo's last response. Null in the first request.</param>
/// <param name="Open">Registers to report again because they had an undecided change.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixQuestion")]
internal sealed record PrefixQuestion(
    [property: Id(0)] string Prefix,
    [property: Id(1)] RegisterDurability Durability,
    [property: Id(2)] PrefixCursor? Cursor,
    [property: Id(3)] string[] Open);

/// <summary>A register's newest state on one replica. The replica may lag, so a hint only triggers a strong read.</summary>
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
/// <param name="Cursor">The cursor for the next request.</param>
/// <param name="Quorums">For each of the 64 shards, how many replicas are a quorum.</param>
/// <param name="Listed">The shards, 0 to 63, whose registers under the prefix are all among the hints.</param>
/// <param name="Hints">The registers that were listed, have changed, or were asked about.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixNews")]
internal sealed record PrefixNews(
    [property: Id(0)] PrefixCursor Cursor,
    [property: Id(1)] int[] Quorums,
    [property: Id(2)] int[] Listed,
    [property: Id(3)] PrefixHint[] Hints);

/// <summary>The response of the silo that forwarded the request.</summary>
/// <param name="Silos">The names of the running silos.</param>
/// <param name="News">Null if the target silo is not among them.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.PrefixReply")]
internal sealed record PrefixReply([property: Id(0)] string[] Silos, [property: Id(1)] PrefixNews? News);
