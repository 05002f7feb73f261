using Cluster.Transactions.Protocol;

namespace Cluster.Transactions.Declared;

/// <summary>The wire format of a declared transaction's outcome.</summary>
/// <param name="Session">The session; 0 in the response to a request for a new session.</param>
/// <param name="Number">The call's number, or the token of the request for a new session.</param>
/// <param name="Kind">The outcome.</param>
/// <param name="Value">The result, the exception, the new session or an error message, depending on the kind.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.DeclaredAnswer")]
internal sealed record DeclaredAnswer(
    [property: Id(0)] long Session, [property: Id(1)] long Number, [property: Id(2)] DeclaredResultKind Kind, [property: Id(
        3)] byte[]? Value);
