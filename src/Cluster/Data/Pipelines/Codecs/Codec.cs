using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Data.Pipelines;

/// <summary>Encodes and decodes the values of a type. The encoding is self-delimiting, so values can be concatenated.</summary>
internal abstract class Codec<T>
{
    /// <summary>Whether values are encoded as order-preserving integers of at most eight bytes.</summary>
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

/// <summary>An order-preserving codec for other values that fit in one integer.</summary>
internal sealed class WordCodec<T>(int bytes, Func<T, ulong> encode, Func<ulong, T> decode) : Codec<T>
{
    public override bool IsWord => true;

    public override void Write(RowWriter to, T value) => to.WriteWord(encode(value), bytes);

    public override T Read(RowReader from) => decode(from.ReadWord(bytes));
}

/// <summary>Encodes a value by converting it to another type.</summary>
internal sealed class ConvertedCodec<T, TInner>(Codec<TInner> inner, Func<T, TInner> encode, Func<TInner, T> decode) : Codec<T>
{
    public override bool IsWord => inner.IsWord;

    public override void Write(RowWriter to, T value) => inner.Write(to, encode(value));

    public override T Read(RowReader from) => decode(inner.Read(from));
}

/// <summary>Encodes a nullable value. Null sorts first.</summary>
internal sealed class NullableCodec<T>(Codec<T> inner) : Codec<T?>
    where T : struct
{
    public override void Write(RowWriter to, T? value)
    {
        to.Write((byte)(value.HasValue ? 1 : 0));
        if (value.HasValue)
            inner.Write(to, value.GetValueOrDefault());
    }

    public override T? Read(RowReader from) => from.ReadByte() == 0 ? null : inner.Read(from);
}

/// <summary>A placeholder for a codec that is still being built, for recursive record types.</summary>
internal sealed class DeferredCodec<T>(CodecSet codecs) : Codec<T>
{
    public override void Write(RowWriter to, T value) => codecs.Get<T>().Write(to, value);

    public override T Read(RowReader from) => codecs.Get<T>().Read(from);
}
