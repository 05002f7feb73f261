using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using static System.Runtime.CompilerServices.MethodImplOptions;

namespace Cluster.Learning.Training;

/// <summary>
/// The widest vectors of doubles, for kernels whose result does not depend on the width. <see cref="Vector{T}"/> stops at 256 bits, so a
/// kernel takes that type or <see cref="Vector512{T}"/> as its type argument. The JIT compiler removes the other branch.
/// </summary>
internal static class Simd
{
    public static bool Has512 => Avx512F.IsSupported;

    [MethodImpl(AggressiveInlining)]
    public static int Count<T>() => Unsafe.SizeOf<T>() / sizeof(double);

    [MethodImpl(AggressiveInlining)]
    public static T All<T>(double value) =>
        typeof(T) == typeof(Vector512<double>) ? (T)(object)Vector512.Create(value) : (T)(object)Vector.Create(value);

    [MethodImpl(AggressiveInlining)]
    public static T Plus<T>(T a, T b) => typeof(T) == typeof(Vector512<double>)
        ? (T)(object)((Vector512<double>)(object)a! + (Vector512<double>)(object)b!)
        : (T)(object)((Vector<double>)(object)a! + (Vector<double>)(object)b!);

    /// <summary>Starts to load a cache line. If the garbage collector moves it meanwhile, only the hint is lost.</summary>
    [MethodImpl(AggressiveInlining)]
    public static unsafe void Prefetch<T>(ref T value)
    {
        if (Sse.IsSupported)
            Sse.Prefetch1(Unsafe.AsPointer(ref value));
    }

    /// <summary>a * b + c, rounded once.</summary>
    [MethodImpl(AggressiveInlining)]
    public static T MultiplyAdd<T>(T a, T b, T c) => typeof(T) == typeof(Vector512<double>)
        ? (T)(object)Avx512F.FusedMultiplyAdd((Vector512<double>)(object)a!, (Vector512<double>)(object)b!, (Vector512<double>)(object)c!)
        : (T)(object)Vector.FusedMultiplyAdd((Vector<double>)(object)a!, (Vector<double>)(object)b!, (Vector<double>)(object)c!);
}
