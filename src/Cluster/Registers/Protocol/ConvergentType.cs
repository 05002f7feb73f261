namespace Cluster.Registers.Protocol;

/// <summary>The types of convergent registers. Each has its own namespace. The letters are part of the disk format.</summary>
internal enum ConvergentType : byte
{
    GrowOnlyCounter = (byte)'g',
    Counter = (byte)'c',
    Set = (byte)'s',
    Map = (byte)'m',
    MultiValue = (byte)'w',
}
