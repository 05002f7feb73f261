using System.Reflection;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>Keys that contain a <see cref="DateTime"/>. .NET compares times without their kinds, but a result must keep the kind.</summary>
internal static class TimeKeys
{
    /// <summary>Whether a value of the type can contain a <see cref="DateTime"/> with a kind.</summary>
    public static bool AreIn(Type? type) => AreIn(type, [typeof(DateTimeOffset)]);

    private static bool AreIn(Type? type, HashSet<Type> seen) => type == typeof(DateTime) || (type is not null && seen.Add(type)
        && type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Select(field => field.FieldType).Append(type.BaseType).Any(part => AreIn(part, seen)));

    /// <summary>Writes a key in two halves of equal length: without its kinds, and with them.</summary>
    internal sealed class Halves<T>(Flow flow, TypeShape? layout) : Codec<T>
    {
        private readonly Codec<T> _compared = flow.KeysWithoutKinds.Get<T>(layout);
        private readonly Codec<T> _kept = flow.Keys.Get<T>(layout);

        public override void Write(RowWriter to, T value)
        {
            _compared.Write(to, value);
            _kept.Write(to, value);
        }

        public override T Read(RowReader from)
        {
            _compared.Read(from);
            return _kept.Read(from);
        }
    }

    /// <summary>Folds the values of keys with equal first <see cref="Halves{T}"/>, and keeps the last key.</summary>
    internal sealed class Merging(IGatheringNode node, PairReceiver next) : PairReceiver
    {
        private readonly RowWriter _key = new();
        private long? _value;

        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            // A stream may have retracted all items with these kinds.
            if (value == 0)
                return;

            if (!key[..(key.Length / 2)].SequenceEqual(_key.Written[..(_key.Length / 2)]))
                Flush();

            _key.Length = 0;
            _key.Write(key);
            _value = _value is { } before ? node.Fold(key, before, value) : value;
        }

        public override void Complete()
        {
            Flush();
            next.Complete();
        }

        private void Flush()
        {
            if (_value is { } value)
                next.Take(_key.Written, value);

            _value = null;
        }
    }
}
