using System.Reflection;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>Encodes arrays and lists, and decodes them as the declared type.</summary>
/// <remarks>If the type can hold a set, one with a comparer goes to <c>sets</c>, because <c>Contains</c> uses that comparer.</remarks>
internal sealed class SequenceCodec<TSequence, T>(Codec<T> items, Func<T[], TSequence> make, Codec<TSequence?>? sets = null)
    : Codec<TSequence?>
    where TSequence : class, IEnumerable<T>
{
    private const int SetFollows = int.MaxValue;

    public override void Write(RowWriter to, TSequence? value)
    {
        if (value is null)
        {
            to.WriteCount(0);
            return;
        }

        CannotTravelException.ThrowIfDerived(value);
        if (sets is not null && value is not IList<T> && Lookups.ComparerOf(value) is IEqualityComparer<T> comparer
            && !Lookups.IsDefault<T>(comparer))
        {
            to.WriteCount(SetFollows);
            sets.Write(to, value);
            return;
        }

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

        if (count == SetFollows)
            return sets!.Read(from);

        if (items is IntegerCodec<byte>)
            return make((T[])(object)from.Read(count - 1).ToArray());

        var all = new List<T>();
        while (all.Count < count - 1)
            all.Add(items.Read(from));

        return make([.. all]);
    }
}

/// <summary>Encodes sets and dictionaries with their comparer, so that lookups behave as in the original.</summary>
internal sealed class LookupCodec<TLookup, T, TKey>(Codec<T> items, Func<List<T>, IEqualityComparer<TKey>?, TLookup> make)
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
        to.Write(CodeOf(Lookups.ComparerOf(value)));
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

    private static byte CodeOf(object? comparer)
    {
        if (comparer is null || Lookups.IsDefault<TKey>(comparer))
            return 0;

        var known = Comparers.FirstOrDefault(known => known.Comparer.Equals(comparer));
        return known.Code > 0
            ? known.Code
            : throw new CannotTravelException(
                typeof(TLookup), $"its comparer {comparer.GetType().Name} cannot be sent. Use none, or one of StringComparer's.");
    }
}

/// <summary>Finds the comparers of .NET's sets and dictionaries, which share no interface for them.</summary>
internal static class Lookups
{
    private static readonly ConditionalWeakTable<Type, Func<object, object?>> Getters = [];

    public static object? ComparerOf(object collection) => Getters.GetValue(collection.GetType(), GetterOf)(collection);

    public static bool IsDefault<T>(object comparer) =>
        comparer.Equals(EqualityComparer<T>.Default) || comparer.Equals(Comparer<T>.Default);

    private static Func<object, object?> GetterOf(Type type)
    {
        if (type.GetProperties().FirstOrDefault(property => property.Name is "Comparer" or "KeyComparer") is { } comparer)
            return comparer.GetValue;

        // A view looks items up in the collection that it wraps.
        var wrapped = type.Name is "ReadOnlyDictionary`2" or "ReadOnlySet`1" or "KeyCollection"
            ? type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
                .FirstOrDefault(field => field.FieldType.IsAssignableTo(typeof(System.Collections.IEnumerable)))
            : null;
        return view => wrapped?.GetValue(view) is { } inner ? ComparerOf(inner) : null;
    }
}
