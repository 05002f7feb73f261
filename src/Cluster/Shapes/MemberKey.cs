using System.Globalization;

namespace Cluster.Registers.Typing;

/// <summary>
/// How Orleans tells a type's members apart: by the class that declares them, and there by their ids, of which parameters of a primary
/// constructor have their own. One number for the three.
/// </summary>
internal static class MemberKey
{
    private const int Layers = 16;

    public static uint Of(int layer, uint id, bool isParameter) =>
        unchecked((((id * 2) + (isParameter ? 1u : 0u)) * Layers) + (uint)(layer % Layers));

    /// <summary>The member as a message names it.</summary>
    public static string Describe(uint key) => string.Create(CultureInfo.InvariantCulture, $"[Id({key / Layers / 2})]");
}
