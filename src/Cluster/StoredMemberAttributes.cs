namespace Cluster;

/// <summary>
/// Names the members that were deliberately removed from a type that is stored in registers, transactional state or sagas. Their stored
/// values are ignored, and an update discards them.
/// </summary>
/// <remarks>Without this attribute, an unknown member may belong to a newer build, so an update that would erase it is refused.</remarks>
/// <param name="names">The names that the members had.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, AllowMultiple = true)]
public sealed class RemovedMembersAttribute(params string[] names) : Attribute
{
    /// <summary>Gets the names that the members had.</summary>
    public IReadOnlyList<string> Names { get; } = names;
}

/// <summary>
/// Keeps a renamed member's former name in registers, transactional state and sagas, so that old and new builds read each other's values.
/// </summary>
/// <param name="name">The name that the member had.</param>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
public sealed class StoredNameAttribute(string name) : Attribute
{
    /// <summary>Gets the name that the member had.</summary>
    public string Name { get; } = name;
}
