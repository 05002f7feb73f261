using System.Linq.Expressions;
using System.Reflection;
using Cluster.Shapes;

namespace Cluster.Data.Pipelines;

/// <summary>Makes the codecs that read and write this build's types in a layout of <see cref="RowShapes"/>.</summary>
internal sealed class LayoutCodecs(CodecSet codecs, TypeShape layout)
{
    private readonly Dictionary<(int Part, bool IsMarked), object> _records = [];

    public object Get(Type type, int part)
    {
        part = layout.First(part);
        return layout.Parts[part] switch
        {
            _ when Nullable.GetUnderlyingType(type) is { } value => Make(nameof(OfNullable), [value], part),
            { Values: not null } => Make(nameof(OfEnum), [type], part),
            { Kind: ValueKind.Composite } => Make(nameof(OfRecord), [type], part, !type.IsValueType),
            { Kind: ValueKind.Generic } when RowShapes.ItemOf(type) is { } item =>
                CodecSet.CollectionOf(type, item, Get(item, layout.PartsOf(part).Single())),
            _ => codecs.Get(type),
        };
    }

    /// <summary>A codec whose first byte is never 0. A struct counts its added members in that byte.</summary>
    public Codec<T> Marked<T>(int part) => default(T) is not null && layout.Parts[part].Kind == ValueKind.Composite
        ? OfRecord<T>(part, isMarked: true)
        : new MarkedCodec<T>((Codec<T>)Get(typeof(T), part));

    private object Make(string method, Type[] types, params object[] arguments) =>
        GetType().GetMethod(method, BindingFlags.Instance | BindingFlags.NonPublic)!.MakeGenericMethod(types)
            .Invoke(this, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;

    private OptionalCodec<T> OfNullable<T>(int part)
        where T : struct => new(Marked<T>(part));

    private ConvertedCodec<T, T> OfEnum<T>(int part)
        where T : struct, Enum
    {
        var own = EnumMap.Describe(default, typeof(T));
        return new(codecs.Get<T>(), Translating(new(own, layout.Parts[part])), Translating(new(layout.Parts[part], own)));

        static Func<T, T> Translating(EnumMap map) => value => (T)Enum.ToObject(typeof(T), map.Translate(EnumMap.NumberOf(value)));
    }

    private GrownCodec<T> OfRecord<T>(int part, bool isMarked)
    {
        if (_records.TryGetValue((part, isMarked), out var known))
            return (GrownCodec<T>)known;

        // The codec is listed before it is complete, because a record may hold records of its own type.
        var codec = new GrownCodec<T>(isMarked);
        _records.Add((part, isMarked), codec);
        var shape = RecordShape.Of(typeof(T));
        var (to, value) = (Expression.Parameter(typeof(RowWriter)), Expression.Parameter(typeof(T)));
        var (from, mark) = (Expression.Parameter(typeof(RowReader)), Expression.Parameter(typeof(int)));
        var (variables, reads, added) = (new Dictionary<MemberInfo, ParameterExpression>(), new List<Expression>(), 0);
        foreach (var index in layout.PartsOf(part))
        {
            var stored = layout.Parts[index];
            var member = shape.Members.First(member => member.Name == stored.Name && !variables.ContainsKey(member));
            var inner = Expression.Constant(Get(RecordShape.TypeOf(member), index));
            var write = Expression.Call(inner, nameof(Codec<>.Write), null, to, shape.StateOf(value, member));
            var writing = Expression.Lambda<Action<RowWriter, T>>(write, to, value).Compile();
            codec.Members.Add((writing, stored.IsAdded ? stored.Default : null));
            Expression source = !stored.IsAdded ? from : Expression.Condition(
                Expression.GreaterThan(mark, Expression.Constant(++added)),
                from,
                Expression.Call(typeof(RowReader), nameof(RowReader.Over), null, Expression.Constant(stored.Default)));
            variables.Add(member, Expression.Variable(RecordShape.TypeOf(member)));
            reads.Add(Expression.Assign(variables[member], Expression.Call(inner, nameof(Codec<>.Read), null, source)));
        }

        reads.Add(shape.Restoring(from, (member, _) => variables[member]).Body);
        codec.Reading = Expression.Lambda<Func<RowReader, int, T>>(Expression.Block(variables.Values, reads), from, mark).Compile();
        return codec;
    }

    /// <summary>
    /// Like <see cref="RecordCodec{T}"/>, but the first byte is 1 plus the number of added members that follow. Those at the end that have
    /// their default are left out, so a value has the same bytes as before they were added.
    /// </summary>
    private sealed class GrownCodec<T>(bool isMarked) : Codec<T>
    {
        public List<(Action<RowWriter, T> Write, byte[]? Default)> Members { get; } = [];

        public Func<RowReader, int, T> Reading { get; set; } = null!;

        public override void Write(RowWriter to, T value)
        {
            var start = to.Length;
            if (isMarked)
                to.Write((byte)(value is null ? 0 : 1));

            if (value is null)
                return;

            CannotTravelException.ThrowIfDerived(value);
            var (end, mark) = (to.Length, 1);
            foreach (var (write, initial) in Members)
            {
                var before = to.Length;
                write(to, value);
                mark += initial is null ? 0 : 1;
                if (initial is null || !to.Written[before..].SequenceEqual(initial))
                {
                    end = to.Length;
                    if (mark > 1)
                        to.Overwrite(start, checked((byte)mark));
                }
            }

            to.Length = end;
        }

        public override T Read(RowReader from) => (isMarked ? from.ReadByte() : 1) is > 0 and var mark ? Reading(from, mark) : default!;
    }

    private sealed class OptionalCodec<T>(Codec<T> marked) : Codec<T?>
        where T : struct
    {
        public override void Write(RowWriter to, T? value)
        {
            if (value is { } present)
                marked.Write(to, present);
            else
                to.Write((byte)0);
        }

        public override T? Read(RowReader from) => from.TrySkipZero() ? null : marked.Read(from);
    }
}

/// <summary>Prefixes a value with the byte 1, so that 0 can represent a missing value.</summary>
internal sealed class MarkedCodec<T>(Codec<T> inner) : Codec<T>
{
    public override void Write(RowWriter to, T value)
    {
        to.Write((byte)1);
        inner.Write(to, value);
    }

    public override T Read(RowReader from)
    {
        from.ReadByte();
        return inner.Read(from);
    }
}
