using System.Numerics;

namespace Cluster.Learning.Training;

/// <summary>
/// The generator behind <c>numpy.random.RandomState(seed)</c>: MT19937 with numpy's way to draw integers below a bound.
/// The same seed gives the numbers that numpy gives, so that splits, bootstraps and trees are those of scikit-learn.
/// </summary>
/// <remarks>Not thread-safe, and not cryptographically secure.</remarks>
internal sealed class MersenneTwister
{
    private const int Length = 624;
    private const int Distance = 397;

    private readonly uint[] _state = new uint[Length];
    private int _next = Length;

    /// <summary>Starts the sequence of <paramref name="seed"/>.</summary>
    public MersenneTwister(uint seed)
    {
        _state[0] = seed;
        for (var i = 1; i < Length; i++)
            _state[i] = 1812433253u * (_state[i - 1] ^ (_state[i - 1] >> 30)) + (uint)i;
    }

    /// <summary>The next 32 random bits.</summary>
    public uint NextUInt32()
    {
        if (_next == Length)
            Refill();
        var bits = _state[_next++];
        bits ^= bits >> 11;
        bits ^= (bits << 7) & 0x9D2C5680u;
        bits ^= (bits << 15) & 0xEFC60000u;
        return bits ^ (bits >> 18);
    }

    /// <summary>A number from 0 up to but not including 1: numpy's <c>random_sample()</c>.</summary>
    public double NextDouble() => (((long)(NextUInt32() >> 5) << 26) + (NextUInt32() >> 6)) / (double)(1L << 53);

    /// <summary>An integer from 0 to <paramref name="bound"/> - 1, each equally likely: numpy's <c>randint(bound)</c>.</summary>
    public long NextBelow(long bound)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bound);
        var largest = (ulong)(bound - 1);
        if (largest == 0)
            return 0;

        // Rejection sampling: draw as many bits as the largest value has, until the result is in range.
        var mask = ulong.MaxValue >> BitOperations.LeadingZeroCount(largest);
        while (true)
        {
            var drawn = NextUInt32() & mask;
            // numpy draws the upper half first, and only where the bound needs it.
            if (largest > uint.MaxValue)
                drawn = (((ulong)(uint)drawn << 32) | NextUInt32()) & mask;
            if (drawn <= largest)
                return (long)drawn;
        }
    }

    /// <summary>The numbers from 0 to <paramref name="count"/> - 1 in random order: numpy's <c>permutation(count)</c>.</summary>
    public int[] Permutation(int count)
    {
        var numbers = new int[count];
        for (var i = 0; i < count; i++)
            numbers[i] = i;
        for (var i = count - 1; i > 0; i--)
        {
            var other = (int)NextBelow(i + 1L);
            (numbers[i], numbers[other]) = (numbers[other], numbers[i]);
        }
        return numbers;
    }

    private void Refill()
    {
        for (var i = 0; i < Length; i++)
        {
            var joined = (_state[i] & 0x80000000u) | (_state[(i + 1) % Length] & 0x7FFFFFFFu);
            _state[i] = _state[(i + Distance) % Length] ^ (joined >> 1) ^ ((joined & 1) * 0x9908B0DFu);
        }
        _next = 0;
    }
}
