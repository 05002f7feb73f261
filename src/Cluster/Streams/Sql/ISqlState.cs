namespace Cluster.Streams.Pipelines;

/// <summary>The state of a SQL stream. Its silos exchange rows while they close an epoch.</summary>
internal interface ISqlState
{
    SqlExchange Exchange { get; }

    /// <summary>The silos whose markers request a shuffle in the epoch that closes next.</summary>
    HashSet<int> Senders { get; }

    /// <summary>Notes a block that the silo has read. Returns whether it stays here for a shuffle, or goes to the home silo.</summary>
    bool Keeps(int bytes);

    /// <summary>Ends the reading of an epoch, after the one before has closed. Returns whether the silo asks for a shuffle.</summary>
    bool EndReading();
}
