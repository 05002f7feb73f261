using System.Numerics;

namespace Cluster.Data.Pipelines;

/// <summary>Finds numbers that a narrow type or a scale would round to 0, which no reader or writer does silently.</summary>
internal static class SmallNumbers
{
    /// <summary>Whether the text of a number has a digit other than 0 before its exponent.</summary>
    public static bool IsNotZero(ReadOnlySpan<char> number) =>
        (number.IndexOfAny('e', 'E') is >= 0 and var exponent ? number[..exponent] : number).ContainsAnyInRange('1', '9');

    /// <summary>Returns the value that was read from a text.</summary>
    /// <exception cref="OverflowException">The value is 0, and the text is not.</exception>
    public static T Kept<T>(T value, ReadOnlySpan<char> text)
        where T : INumber<T> => T.IsZero(value) && IsNotZero(text)
            ? throw new OverflowException($"{text} is so small that it would be rounded to 0. Read it as a double, or as a string.")
            : value;
}
