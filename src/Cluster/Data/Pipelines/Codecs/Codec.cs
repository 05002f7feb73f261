using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>
/// Turns values of a type into bytes and back. A value's end follows from its bytes, so values can be written one after the other.
/// </summary>
internal abstract class Codec<T>
{
    /// <summary>True when a value is a number of at most eight bytes whose order is that of the values.</summary>
    public virtual bool IsWord => false;

    public abstract void Write(RowWriter to, T value);

    public abstract T Read(RowReader from);
}

/// <summary>Integers, with the sign bit flipped, so that they sort as their bytes do.</summary>
internal sealed class IntegerCodec<T> : Codec<T>
    where T : IBinaryInteger<T>, IMinMaxValue<T>
{
    public override bool IsWord => true;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public override void Write(RowWriter to, T value) => to.WriteWord(ulong.CreateTruncating(value ^ T.MinValue), Unsafe.SizeOf<T>());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public override T Read(RowReader from) => T.CreateTruncating(from.ReadWord(Unsafe.SizeOf<T>())) ^ T.MinValue;
}

/// <summary>Other numbers, and what is one inside: they sort as their bytes do.</summary>
internal sealed class WordCodec<T>(int bytes, Func<T, ulong> encode, Func<ulong, T> decode) : Codec<T>
{
    public override bool IsWord => true;

    public override void Write(RowWriter to, T value) => to.WriteWord(encode(value), bytes);

    public override T Read(RowReader from) => decode(from.ReadWord(bytes));
}

/// <summary>Values that are made of one of another type.</summary>
internal sealed class ConvertedCodec<T, TInner>(Codec<TInner> inner, Func<T, TInner> encode, Func<TInner, T> decode) : Codec<T>
{
    public override bool IsWord => inner.IsWord;

    public override void Write(RowWriter to, T value) => inner.Write(to, encode(value));

    public override T Read(RowReader from) => decode(inner.Read(from));
}

/// <summary>A value, or none: none comes first.</summary>
internal sealed class NullableCodec<T>(Codec<T> inner) : Codec<T?>
    where T : struct
{
    public override void Write(RowWriter to, T? value)
    {
        to.Write((byte)(value.HasValue ? 1 : 0));
        if (value.HasValue)
        {
            inner.Write(to, value.GetValueOrDefault());
        }
    }

    public override T? Read(RowReader from) => from.ReadByte() == 0 ? null : inner.Read(from);
}

/// <summary>A type whose codec is being made: records may hold records of their own type.</summary>
internal sealed class DeferredCodec<T>(CodecSet codecs) : Codec<T>
{
    public override void Write(RowWriter to, T value) => codecs.Get<T>().Write(to, value);

    public override T Read(RowReader from) => codecs.Get<T>().Read(from);
}
