using System.Text;

namespace Cluster.Sagas;

/// <summary>Maps a saga to its index shard by the FNV-1a hash of its ID. The mapping must never change.</summary>
internal static class SagaShards
{
    public const int Count = 64;

    public static int Of(string sagaId)
    {
        var hash = 2166136261u;
        foreach (var octet in Encoding.UTF8.GetBytes(sagaId))
            hash = (hash ^ octet) * 16777619u;
        return (int)(hash % Count);
    }
}
