namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>An event that somebody pushed to the cluster.</summary>
/// <param name="Log">
/// The log that it stands in: <c>name/silo</c>, where the silo is the incarnation that took the event in. Since it begins a new log each
/// time that it starts, a place never stands for two events.
/// </param>
/// <param name="Number">Its place there, from 1 on.</param>
/// <param name="Content">JSON.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.PushedEvent")]
internal sealed record PushedEvent([property: Id(0)] string Log, [property: Id(1)] long Number, [property: Id(2)] byte[] Content)
{
    public static string LogOf(string name, string silo) => $"{name}/{silo}";

    /// <summary>The name that the events of a log were pushed to, and the silo that took them in.</summary>
    public static (string Name, string Silo) Parts(string log) => (log[..log.LastIndexOf('/')], log[(log.LastIndexOf('/') + 1)..]);
}
