namespace Cluster.Transactions.Calling;

/// <summary>The participants that are active on this silo.</summary>
internal interface ILocalParticipants
{
    /// <summary>The name of this silo.</summary>
    string Silo { get; }

    /// <summary>Delivers a request. Returns false if the participant is not on this silo.</summary>
    bool TryDeliver(string route, ParticipantCall call);

    /// <summary>Delivers a response to the local participant that sent the request.</summary>
    void Receive(string asker, ParticipantAnswer answer);
}
