namespace Cluster.Data.Pipelines;

/// <summary>Encodes arrays and lists, and decodes them as the declared type.</summary>
internal sealed class SequenceCodec<TSequence, T>(Codec<T> items, Func<T[], TSequence> make) : Codec<TSequence?>
    where TSequence : class, IEnumerable<T>
{
    public override void Write(RowWriter to, TSequence? value)
    {
        if (value is null)
        {
            to.WriteCount(0);
            return;
        }

        CannotTravelException.ThrowIfDerived(value);
        var all = value as IReadOnlyCollection<T> ?? value.ToArray();
        to.WriteCount(all.Count + 1);
        if (items is IntegerCodec<byte> && value is byte[] bytes)
        {
            to.Write(bytes);
            return;
        }

        foreach (var item in all)
            items.Write(to, item);
    }

    public override TSequence? Read(RowReader from)
    {
        var count = from.ReadCount();
        if (count == 0)
            return null;

        if (items is IntegerCodec<byte>)
            return make((T[])(object)from.Read(count - 1).ToArray());

        var all = new List<T>();
        while (all.Count < count - 1)
            all.Add(items.Read(from));

        return make([.. all]);
    }
}

/// <summary>Encodes sets and dictionaries with their comparer, so that lookups behave as in the original.</summary>
internal sealed class LookupCodec<TLookup, T, TKey>(
    Codec<T> items, Func<TLookup, IEqualityComparer<TKey>?> comparerOf, Func<List<T>, IEqualityComparer<TKey>?, TLookup> make)
        : Codec<TLookup?>
    where TLookup : class, IEnumerable<T>
{
    private static readonly (byte Code, StringComparer Comparer)[] Comparers =
        [
            (1, StringComparer.Ordinal), (2, StringComparer.OrdinalIgnoreCase), (3, StringComparer.InvariantCulture),
            (4, StringComparer.InvariantCultureIgnoreCase),
        ];

    public override void Write(RowWriter to, TLookup? value)
    {
        if (value is null)
        {
            to.WriteCount(0);
            return;
        }

        CannotTravelException.ThrowIfDerived(value);
        var all = value.ToList();
        to.WriteCount(all.Count + 1);
        to.Write(CodeOf(comparerOf(value)));
        foreach (var item in all)
            items.Write(to, item);
    }

    public override TLookup? Read(RowReader from)
    {
        var count = from.ReadCount();
        if (count == 0)
            return null;

        var code = from.ReadByte();
        var all = new List<T>();
        while (all.Count < count - 1)
            all.Add(items.Read(from));

        return make(all, code == 0 ? null : (IEqualityComparer<TKey>)Comparers.Single(known => known.Code == code).Comparer);
    }

    private static byte CodeOf(IEqualityComparer<TKey>? comparer)
    {
        if (comparer is null || comparer.Equals(EqualityComparer<TKey>.Default))
            return 0;

        var known = Comparers.FirstOrDefault(known => known.Comparer.Equals(comparer));
        return known.Code > 0
            ? known.Code
            : throw new CannotTravelException(
                typeof(TLookup), $"its comparer {comparer.GetType().Name} cannot be sent. Use none, or one of StringComparer's.");
    }
}
