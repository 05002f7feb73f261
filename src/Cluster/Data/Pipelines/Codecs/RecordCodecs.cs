using System.Linq.Expressions;

namespace Cluster.Data.Pipelines;

/// <summary>Compiles codecs of records, structs, tuples, anonymous types and plain classes.</summary>
internal static class RecordCodecs
{
    public static object Create(CodecSet codecs, Type type, bool forKeys)
    {
        var hasNoFixedShape = type.IsInterface || type.IsAbstract || type == typeof(object);
        var isHandle = type.IsPointer || type.IsByRefLike || typeof(Delegate).IsAssignableFrom(type);
        if (hasNoFixedShape || isHandle)
            throw new CannotTravelException(type, "only values can be sent, not services, streams or functions.");

        if (forKeys && !type.IsValueType && type.GetMethod(nameof(Equals), [typeof(object)])!.DeclaringType == typeof(object))
            throw new CannotTravelException(type, "two objects of this class are never equal, so it cannot be a key. Make it a record.");

        var shape = RecordShape.Of(type);
        var from = Expression.Parameter(typeof(RowReader));
        return Activator.CreateInstance(
            typeof(RecordCodec<>).MakeGenericType(type),
            Writing(codecs, type, shape),
            shape.Restoring(
                from, (member, _) => Expression.Call(Constant(codecs, RecordShape.TypeOf(member)), nameof(Codec<>.Read), null, from)))!;
    }

    private static LambdaExpression Writing(CodecSet codecs, Type type, RecordShape shape)
    {
        var to = Expression.Parameter(typeof(RowWriter));
        var value = Expression.Parameter(type);
        var writes = shape.Members.Select(member => (Expression)Expression.Call(
            Constant(codecs, RecordShape.TypeOf(member)), nameof(Codec<>.Write), null, to, shape.StateOf(value, member)));
        return Expression.Lambda(
            typeof(Action<,>).MakeGenericType(typeof(RowWriter), type),
            Expression.Block(typeof(void), [.. writes, Expression.Empty()]),
            to,
            value);
    }

    /// <summary>The constant has the codec's sealed type, so the compiler can inline its methods.</summary>
    private static ConstantExpression Constant(CodecSet codecs, Type type) => Expression.Constant(codecs.Get(type));
}

/// <summary>Encodes a record's members in sequence. For a class, a leading byte distinguishes null.</summary>
internal sealed class RecordCodec<T>(LambdaExpression write, LambdaExpression read) : Codec<T>
{
    // Compiled on first use, because many codecs only validate a type or work in one direction.
    private Action<RowWriter, T> WriteMembers => field ??= (Action<RowWriter, T>)write.Compile();

    private Func<RowReader, T> ReadMembers => field ??= (Func<RowReader, T>)read.Compile();

    private static bool CanBeNull => default(T) is null;

    public override void Write(RowWriter to, T value)
    {
        if (CanBeNull)
        {
            to.Write((byte)(value is null ? 0 : 1));
            if (value is null)
                return;

            CannotTravelException.ThrowIfDerived(value);
        }

        WriteMembers(to, value);
    }

    public override T Read(RowReader from) => CanBeNull && from.ReadByte() == 0 ? default! : ReadMembers(from);
}
