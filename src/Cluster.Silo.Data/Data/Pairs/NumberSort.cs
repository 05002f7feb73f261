namespace Cluster.Silo.Data.Pairs;

/// <summary>An LSD radix sort on 64-bit keys. For large inputs it is several times as fast as a comparison sort.</summary>
internal static class NumberSort
{
    private const int Digits = sizeof(ulong);
    private const int DigitValues = 256;

    /// <summary>The input size from which the radix sort is faster.</summary>
    private const int Many = 4096;

    /// <summary>Sorts both arrays by the numbers. The sort is stable only for large inputs.</summary>
    public static void Sort(ref ulong[] numbers, ref int[] items)
    {
        if (numbers.Length < Many)
        {
            Array.Sort(numbers, items);
            return;
        }

        var counts = Count(numbers);
        var (otherNumbers, otherItems) = (new ulong[numbers.Length], new int[items.Length]);
        Span<int> next = stackalloc int[DigitValues];
        for (var digit = 0; digit < Digits; digit++)
        {
            var count = counts.AsSpan(digit * DigitValues, DigitValues);
            var shift = digit * 8;
            if (count[(byte)(numbers[0] >> shift)] == numbers.Length)
                continue;

            var start = 0;
            for (var value = 0; value < DigitValues; value++)
            {
                next[value] = start;
                start += count[value];
            }

            for (var i = 0; i < numbers.Length; i++)
            {
                var number = numbers[i];
                var to = next[(byte)(number >> shift)]++;
                otherNumbers[to] = number;
                otherItems[to] = items[i];
            }

            (numbers, otherNumbers) = (otherNumbers, numbers);
            (items, otherItems) = (otherItems, items);
        }
    }

    /// <summary>How often each value of each byte occurs.</summary>
    private static int[] Count(ulong[] numbers)
    {
        var counts = new int[Digits * DigitValues];
        foreach (var number in numbers)
        {
            for (var digit = 0; digit < Digits; digit++)
                counts[(digit * DigitValues) + (byte)(number >> (digit * 8))]++;
        }

        return counts;
    }
}
