namespace Cluster.Learning.Training;

/// <summary>
/// The features that a tree tries at a node, in the random order of scikit-learn 1.2. The order breaks ties between splits of equal gain,
/// and selects the features when only a subset is tried.
/// </summary>
/// <remarks>
/// A feature that is constant in a node is constant in all its descendants. Such features are not tried again, but they are still drawn and
/// consume random numbers, so they are kept at the front of the order.
/// </remarks>
internal sealed class FeatureOrder
{
    private readonly int[] _features;
    private readonly int[] _constants;
    private readonly int _atLeast;
    private uint _random;

    private int _known; // constant already in an ancestor
    private int _drawnConstants;
    private int _found; // found to be constant in this node
    private int _open; // features from here on have been tried in this node
    private int _drawn;
    private int _position;

    /// <param name="features">How many features the table has.</param>
    /// <param name="atLeast">The number of features drawn per node. More are drawn while all of them are constant.</param>
    /// <param name="seed">The random seed.</param>
    public FeatureOrder(int features, int atLeast, uint seed)
    {
        _features = [.. Enumerable.Range(0, features)];
        _constants = new int[features];
        _atLeast = atLeast;
        _random = seed;
    }

    /// <summary>How many features are known to be constant in the node and thus in its children.</summary>
    public int Constants => _known + _found;

    /// <summary>Begins a node, in whose parent <paramref name="constants"/> features were constant.</summary>
    public void Begin(int constants)
    {
        _known = constants;
        _drawnConstants = _found = _drawn = 0;
        _open = _features.Length;
    }

    /// <summary>Draws the next feature to try. Each one must be followed by <see cref="WasConstant"/> or <see cref="WasTried"/>.</summary>
    public bool TryNext(out int feature)
    {
        while (_open > Constants && (_drawn < _atLeast || _drawn <= _found + _drawnConstants))
        {
            _drawn++;
            _position = Draw(_drawnConstants, _open - _found);
            if (_position < _known)
            {
                Swap(_position, _drawnConstants++);
                continue;
            }
            _position += _found;
            feature = _features[_position];
            return true;
        }
        feature = -1;
        return false;
    }

    /// <summary>Records that the last drawn feature is constant in this node.</summary>
    public void WasConstant()
    {
        Swap(_position, Constants);
        _found++;
    }

    /// <summary>Records that the last drawn feature varies in this node.</summary>
    public void WasTried() => Swap(_position, --_open);

    /// <summary>
    /// Ends the node. Its siblings and children need the features that were constant before in the order in which they were found.
    /// </summary>
    public void End()
    {
        Array.Copy(_constants, _features, _known);
        Array.Copy(_features, _known, _constants, _known, _found);
    }

    private int Draw(int from, int below)
    {
        if (_random == 0)
            _random = 1;
        _random ^= _random << 13;
        _random ^= _random >> 17;
        _random ^= _random << 5;
        return from + (int)((_random & int.MaxValue) % (uint)(below - from));
    }

    private void Swap(int one, int other) => (_features[one], _features[other]) = (_features[other], _features[one]);
}
