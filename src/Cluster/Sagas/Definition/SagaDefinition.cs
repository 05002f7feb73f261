using Cluster.Registers.Typing;
using Orleans.Serialization;

namespace Cluster.Sagas;

/// <summary>A saga's validated steps, ready to run.</summary>
internal sealed record SagaDefinition
{
    /// <summary>The maximum size of the serialized state.</summary>
    public const int MaxStateBytes = 32 << 10;

    public required string Name { get; init; }

    public required int Version { get; init; }

    public required IReadOnlyList<DefinedStep> Steps { get; init; }

    public required int PointOfNoReturn { get; init; }

    public required Type State { get; init; }

    /// <summary>Rewrites a caller's initial state as this build's type. Throws if the bytes are not a valid state.</summary>
    public required Func<byte[], Serializer, byte[]> FromCaller { get; init; }

    /// <summary>Rewrites a stored state with this build's description of its type. Throws if it cannot be carried over.</summary>
    public required Func<byte[], Serializer, byte[]> Describe { get; init; }

    public required Func<string, Serializer, byte[]> FromJson { get; init; }

    public required Func<byte[], Serializer, string> ToJson { get; init; }

    /// <exception cref="ArgumentException">The state is too large.</exception>
    public static void CheckSize(byte[] data)
    {
        if (TypedValue.LengthOf(data) is > MaxStateBytes and var length)
        {
            throw new ArgumentException(
                $"The state of a saga may have at most {MaxStateBytes:N0} bytes when it is serialized; this one has {length:N0}.");
        }
    }
}
