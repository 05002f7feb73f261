namespace Cluster.Silo.Transactions.Hosting;

/// <summary>The destination of a response.</summary>
/// <param name="Route">The process that receives the response.</param>
/// <param name="Asker">The participant that sent the request, or null if a coordinator sent it.</param>
internal sealed record Address(string Route, string? Asker);
