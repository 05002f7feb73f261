namespace Cluster.Transactions.Declared;

/// <summary>The wire format of a declared transaction.</summary>
/// <param name="Number">Its number in the session.</param>
/// <param name="Code">A <see cref="DeclaredCode"/>, serialized separately so that an unreadable one does not fail the others.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.DeclaredCall")]
internal readonly record struct DeclaredCall([property: Id(0)] long Number, [property: Id(1)] byte[] Code);
