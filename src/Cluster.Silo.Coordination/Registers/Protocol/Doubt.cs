namespace Cluster.Silo.Registers.Protocol;

/// <summary>The evidence on whether a replica still has everything that it acknowledged, from best to worst.</summary>
[Alias("Cluster.Silo.Registers.Protocol.Recall")]
internal enum Evidence
{
    /// <summary>The replica has not checked yet.</summary>
    Unknown,

    /// <summary>The replica has run without a break since it caught up.</summary>
    Whole,

    /// <summary>The replica was restarted. Nothing shows a loss, but its disk may be an older copy.</summary>
    Restarted,

    /// <summary>The end of its log was cut: a torn write, or damage to a batch that it had acknowledged.</summary>
    Cut,

    /// <summary>Its log is shorter than it once was, or is another log.</summary>
    Lost,
}

/// <summary>Why a replica that was restarted does not vote, and until when. docs/decisions/0058 has the reasoning.</summary>
/// <param name="Evidence">What is known of its disk.</param>
/// <param name="Through">The last epoch in which it may have voted before the restart. It votes again in a later one.</param>
internal readonly record struct Doubt(Evidence Evidence, long Through)
{
    /// <summary>The state of a replica that has not yet checked its log against grain storage.</summary>
    public static Doubt Unchecked { get; } = new(Evidence.Unknown, long.MaxValue);

    /// <summary>The doubt of a replica after a start.</summary>
    /// <param name="found">What this start shows of the log.</param>
    /// <param name="complete">The last epoch that the replica has caught up with, by its disk.</param>
    /// <param name="configuration">The shard's configuration, read from the store after the start.</param>
    public static Doubt After(Evidence found, long complete, ReplicaConfiguration configuration) =>
        new(found, Math.Max(complete, configuration.IsActive ? configuration.Epoch : configuration.Epoch - 1));

    /// <summary>Whether a silo's replica is a member or a source of a configuration. Other replicas receive no requests.</summary>
    public static bool Matters(string silo, ReplicaConfiguration configuration) =>
        configuration.Members.Concat(configuration.IsActive ? [] : configuration.Sources).Any(member => member.Name == silo);
}
