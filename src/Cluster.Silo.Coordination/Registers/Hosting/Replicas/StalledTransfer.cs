using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Explains to an operator why replicas cannot catch up, and what to do.</summary>
internal static class StalledTransfer
{
    /// <summary>The cause and the remedy; null if the transfer merely lacks a quorum.</summary>
    public static string? Explain(SourceTally tally)
    {
        var (silent, lost, cut) = (Join(tally.Silent), Join(tally.With(Evidence.Lost)), Join(tally.With(Evidence.Cut)));
        var wait = $"{silent} may hold the only other copy. Start {silent}; if that is impossible,";
        return (silent, lost, cut) switch
        {
            ("", _, _) => $"{Missing(lost is "" ? Join(tally.With(Evidence.Restarted)) : lost)}, "
                + "and no other replica is sure to have them. "
                + "Put the newest folders back, or accept the loss with 'cluster recover'.",
            (_, not "", _) => $"{Missing(lost)}, and {wait} accept the loss with 'cluster recover'.",
            (_, _, not "") => $"The last batch in the log of {cut} was damaged and cut off, and {wait} "
                + $"accept the risk by setting Cluster:Registers:GivenUp to {silent}.",
            _ => null,
        };
    }

    private static string Missing(string silos) =>
        $"Acknowledged writes are missing on {silos} (an older copy of the folder, or a lost disk)";

    private static string Join(IEnumerable<string> names) => string.Join(", ", names);
}
