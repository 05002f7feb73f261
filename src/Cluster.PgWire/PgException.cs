namespace Cluster.PgWire;

/// <summary>An error that the client receives with an SQLSTATE code.</summary>
internal sealed class PgException(string state, string message, int? position = null) : Exception(message)
{
    public string State => state;

    /// <summary>The zero-based index of the error in the SQL text, if it has one.</summary>
    public int? Position => position;

    /// <summary>The function of PostgreSQL that would have raised the error. Drivers recognize some errors by it.</summary>
    public string? Routine { get; init; }

    /// <summary>Whether the error ends the connection.</summary>
    public bool IsFatal { get; private init; }

    public PgException AsFatal() => new(State, Message) { IsFatal = true };
}
