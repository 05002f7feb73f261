namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>An event that a client pushed to the cluster.</summary>
/// <param name="Log">
/// The event's log, <c>name/silo</c>, where the silo is the incarnation that accepted the event. Each incarnation starts a new log, so a
/// sequence number is never reused.
/// </param>
/// <param name="Number">The sequence number in that log, starting at 1.</param>
/// <param name="Content">JSON.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.PushedEvent")]
internal sealed record PushedEvent([property: Id(0)] string Log, [property: Id(1)] long Number, [property: Id(2)] byte[] Content)
{
    public static string LogOf(string name, string silo) => $"{name}/{silo}";

    /// <summary>Splits a log's name into the name of the inbox and the silo that accepted the events.</summary>
    public static (string Name, string Silo) Parts(string log) => (log[..log.LastIndexOf('/')], log[(log.LastIndexOf('/') + 1)..]);
}
