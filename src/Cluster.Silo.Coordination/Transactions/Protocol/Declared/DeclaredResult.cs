using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>The result of a declared transaction.</summary>
/// <param name="Session">The caller's session.</param>
/// <param name="Number">The request's number in the session.</param>
/// <param name="Kind">The outcome.</param>
/// <param name="Value">The return value, the exception, or the reason why the transaction cannot run.</param>
internal sealed record DeclaredResult(long Session, long Number, DeclaredResultKind Kind, byte[]? Value);
