using Veche.Api;

namespace Veche.Proxy.Calls;

/// <summary>The methods whose messages name keys, and what <c>--namespace</c> and <c>--experimental-serializable-ordering</c> make of them.</summary>
internal sealed class Translations
{
    private static readonly string[] ServicesWithKeys = ["/etcdserverpb.KV/", "/v3lockpb.Lock/", "/v3electionpb.Election/"];

    private readonly KeySpace _keys;
    private readonly bool _readsInOrder;
    private readonly Dictionary<string, Translation> _byPath = [];

    public Translations(KeySpace keys, bool readsInOrder)
    {
        _keys = keys;
        _readsInOrder = readsInOrder;
        if (keys.IsWhole && !readsInOrder)
        {
            return;
        }

        _byPath["/etcdserverpb.KV/Range"] = Translation.Of(RangeRequest.Parser, RangeResponse.Parser, Hide, Show);
        _byPath["/etcdserverpb.KV/RangeStream"] = Translation.Of(RangeRequest.Parser, RangeStreamResponse.Parser, Hide, message => Show(message.RangeResponse));
        _byPath["/etcdserverpb.KV/Txn"] = Translation.Of(TxnRequest.Parser, TxnResponse.Parser, Hide, Show);
        if (!keys.IsWhole)
        {
            AddKeys();
            AddRecipes();
        }
    }

    /// <summary>Null when the messages go through as they are.</summary>
    public Translation? For(string path) => _byPath.GetValueOrDefault(path);

    /// <summary>A method that may name keys and is not known here would lead out of the namespace.</summary>
    public bool MayPass(string path) =>
        _keys.IsWhole || _byPath.ContainsKey(path) || path == "/etcdserverpb.KV/Compact"
            || !ServicesWithKeys.Any(service => path.StartsWith(service, StringComparison.OrdinalIgnoreCase));

    private static void Keep<T>(T message)
    {
    }

    private void AddKeys()
    {
        _byPath["/etcdserverpb.KV/Put"] = Translation.Of(PutRequest.Parser, PutResponse.Parser, Hide, response => _keys.Show(response.PrevKv));
        _byPath["/etcdserverpb.KV/DeleteRange"] = Translation.Of(
            DeleteRangeRequest.Parser, DeleteRangeResponse.Parser, Hide, response => _keys.Show(response.PrevKvs));
        _byPath["/etcdserverpb.Lease/LeaseTimeToLive"] = Translation.Of(LeaseTimeToLiveRequest.Parser, LeaseTimeToLiveResponse.Parser, Keep, response =>
        {
            Google.Protobuf.ByteString[] seen = [.. response.Keys.Where(_keys.IsIn).Select(_keys.Outside)];
            response.Keys.Clear();
            response.Keys.AddRange(seen);
        });
    }

    private void AddRecipes()
    {
        _byPath["/v3lockpb.Lock/Lock"] = Translation.Of(
            LockRequest.Parser, LockResponse.Parser, request => request.Name = _keys.Inside(request.Name),
            response => response.Key = _keys.Outside(response.Key));
        _byPath["/v3lockpb.Lock/Unlock"] = Translation.Of(
            UnlockRequest.Parser, UnlockResponse.Parser, request => request.Key = _keys.Inside(request.Key), Keep);
        _byPath["/v3electionpb.Election/Campaign"] = Translation.Of(
            CampaignRequest.Parser, CampaignResponse.Parser, request => request.Name = _keys.Inside(request.Name), response => Show(response.Leader));
        _byPath["/v3electionpb.Election/Proclaim"] = Translation.Of(ProclaimRequest.Parser, ProclaimResponse.Parser, request => Hide(request.Leader), Keep);
        _byPath["/v3electionpb.Election/Resign"] = Translation.Of(ResignRequest.Parser, ResignResponse.Parser, request => Hide(request.Leader), Keep);
        Translation leader = Translation.Of(
            LeaderRequest.Parser, LeaderResponse.Parser, request => request.Name = _keys.Inside(request.Name), response => _keys.Show(response.Kv));
        _byPath["/v3electionpb.Election/Leader"] = leader;
        _byPath["/v3electionpb.Election/Observe"] = leader;
    }

    private void Hide(LeaderKey? leader)
    {
        if (leader is not null)
        {
            leader.Name = _keys.Inside(leader.Name);
            leader.Key = _keys.Inside(leader.Key);
        }
    }

    private void Show(LeaderKey? leader)
    {
        if (leader is not null)
        {
            leader.Name = _keys.Outside(leader.Name);
            leader.Key = _keys.Outside(leader.Key);
        }
    }

    private void Hide(RangeRequest request)
    {
        request.Key = _keys.Inside(KeySpace.Require(request.Key));
        request.RangeEnd = _keys.EndInside(request.RangeEnd);
        request.Serializable &= !_readsInOrder;
    }

    private void Hide(PutRequest request) => request.Key = _keys.Inside(KeySpace.Require(request.Key));

    private void Hide(DeleteRangeRequest request)
    {
        request.Key = _keys.Inside(KeySpace.Require(request.Key));
        request.RangeEnd = _keys.EndInside(request.RangeEnd);
    }

    private void Hide(TxnRequest request)
    {
        foreach (Compare compare in request.Compare)
        {
            compare.Key = _keys.Inside(KeySpace.Require(compare.Key));
            compare.RangeEnd = _keys.EndInside(compare.RangeEnd);
        }

        foreach (RequestOp operation in request.Success.Concat(request.Failure))
        {
            Hide(operation);
        }
    }

    private void Hide(RequestOp operation)
    {
        switch (operation.RequestCase)
        {
            case RequestOp.RequestOneofCase.RequestRange:
                Hide(operation.RequestRange);
                break;
            case RequestOp.RequestOneofCase.RequestPut:
                Hide(operation.RequestPut);
                break;
            case RequestOp.RequestOneofCase.RequestDeleteRange:
                Hide(operation.RequestDeleteRange);
                break;
            case RequestOp.RequestOneofCase.RequestTxn:
                Hide(operation.RequestTxn);
                break;
        }
    }

    private void Show(RangeResponse? response)
    {
        if (response is not null)
        {
            _keys.Show(response.Kvs);
        }
    }

    private void Show(TxnResponse response)
    {
        foreach (ResponseOp operation in response.Responses)
        {
            switch (operation.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponseRange:
                    Show(operation.ResponseRange);
                    break;
                case ResponseOp.ResponseOneofCase.ResponsePut:
                    _keys.Show(operation.ResponsePut.PrevKv);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseDeleteRange:
                    _keys.Show(operation.ResponseDeleteRange.PrevKvs);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseTxn:
                    Show(operation.ResponseTxn);
                    break;
            }
        }
    }
}
