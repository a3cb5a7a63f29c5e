using System.Text.RegularExpressions;
using Google.Protobuf;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Audit;

namespace Veche.Server.Tests.Audit;

/// <summary>Members of different versions must write an entry alike, since trails are compared as text. Keys are a (YQ==) and b (Yg==).</summary>
public sealed partial class AuditFormatTests
{
    [Theory]
    [InlineData("put:{key:'YQ==',value:'dmFs',lease:5},caller:{user:'u'}", "user:'u',key:'a',bytes:3,lease:5")]
    [InlineData("put:{key:'/w=='},session_id:4,session_sequence:6,write_concern:'all'", "session:4,sequence:6,concern:'all',key_base64:'/w==',bytes:0")]
    [InlineData("delete_range:{key:'YQ==',range_end:'Yg=='}", "key:'a',range_end:'b'")]
    [InlineData("txn:{compare:[{key:'YQ==',range_end:'Yg=='},{key:'Yg==',value:'dmFs'}]}", "if:[{key:'a',range_end:'b'},{key:'b'}],then:[],else:[]")]
    [InlineData(
        "txn:{success:[{request_put:{key:'YQ=='}},{request_range:{key:'YQ==',range_end:'Yg=='}}]}",
        "if:[],then:[{kind:'put',key:'a',bytes:0},{kind:'range',key:'a',range_end:'b'}],else:[]")]
    [InlineData(
        "txn:{failure:[{request_txn:{}},{request_delete_range:{key:'YQ==',range_end:'Yg=='}}]}",
        "if:[],then:[],else:[{kind:'txn',if:[],then:[],else:[]},{kind:'delete_range',key:'a',range_end:'b'}]")]
    [InlineData("compact:{revision:8},caller:{is_member:true}", "by_cluster:true,compacted_revision:8")]
    [InlineData("lease_grant:{ID:5,TTL:60}", "lease:5,ttl:60")]
    [InlineData("lease_revoke:{ID:5}", "lease:5,expired:false")]
    [InlineData("lease_revoke:{ID:5},expired_in_term:2", "lease:5,expired:true")]
    [InlineData("lease_checkpoint:{leases:[{},{}]}", "leases:2")]
    [InlineData("member:{id:11,name:'m'}", "member:'b',name:'m'")]
    [InlineData("member_update:{id:11}", "member:'b'")]
    [InlineData("alarm:{action:'ACTIVATE',alarm:'NOSPACE',memberID:11}", "action:'activate',alarm:'nospace',member:'b'")]
    [InlineData("session:{}", "action:'none'")]
    [InlineData("state_hash:{report:{}}", "action:'report'")]
    [InlineData("auth:{}", "change:'unknown'")]
    [InlineData("auth:{issue_token:{user:'u',random_part:'secret'}}", "change:'issue_token',of_user:'u'")]
    [InlineData("auth:{user_add:{name:'u',password:'secret'}}", "change:'user_add',of_user:'u'")]
    [InlineData("auth:{user_delete:{name:'u'}}", "change:'user_delete',of_user:'u'")]
    [InlineData("auth:{user_change_password:{name:'u',password:'secret'}}", "change:'user_change_password',of_user:'u'")]
    [InlineData("auth:{user_grant_role:{user:'u',role:'r'}}", "change:'user_grant_role',of_user:'u',of_role:'r'")]
    [InlineData("auth:{user_revoke_role:{name:'u',role:'r'}}", "change:'user_revoke_role',of_user:'u',of_role:'r'")]
    [InlineData("auth:{role_add:{name:'r'}}", "change:'role_add',of_role:'r'")]
    [InlineData("auth:{role_delete:{role:'r'}}", "change:'role_delete',of_role:'r'")]
    [InlineData(
        "auth:{role_grant_permission:{name:'r',perm:{permType:'WRITE',key:'YQ==',range_end:'Yg=='}}}",
        "change:'role_grant_permission',of_role:'r',permission:'write',key:'a',range_end:'b'")]
    [InlineData("auth:{role_revoke_permission:{role:'r',key:'YQ==',range_end:'Yg=='}}", "change:'role_revoke_permission',of_role:'r',key:'a',range_end:'b'")]
    [InlineData("standby:{changes:{after:8,revisions:[{},{}],users:{}}}", "action:'changes',after_revision:8,revisions:2,replaces_users:true")]
    [InlineData("standby:{follow:{source:{cluster_id:11},needs_copy:true}}", "action:'follow',source:'b',superseded:false,needs_copy:true")]
    [InlineData("standby:{load:{leases:[{}]}}", "action:'load',versions:0,leases:1")]
    [InlineData("standby:{end_copy:{revision:8}}", "action:'end_copy',source_revision:8")]
    [InlineData("standby:{fragment:{index:3,is_last:true}}", "action:'fragment',fragment:3,last:true")]
    [InlineData("standby:{promote:{revision:8}}", "action:'promote',forced:false,bump:0")]
    [InlineData("standby:{promote:{bump:9}}", "action:'promote',forced:true,bump:9")]
    [InlineData("standby:{demote:{successor:{cluster_id:11},attempt:3}}", "action:'demote',successor:'b',attempt:3")]
    [InlineData("standby:{set_standby:{standby:{cluster_id:11},remove:true}}", "action:'set_standby',standby:'b',removed:true")]
    [InlineData("standby:{set_gateway:{gateway:{name:'g'}}}", "action:'set_gateway',gateway:'g',removed:false")]
    public void A_command_is_written_with_who_changed_what_and_no_secret(string command, string fields) => Assert.Equal(
        Json($"index:7,term:2,kind:'{command.Split(':')[0]}',asked_at:'3',{fields}"),
        TextOf(EntryKind.Command, CommandHeader.Wrap(new MemberId(3), 1, Command.Parser.ParseJson(Json(command)).ToByteArray())));

    [Fact]
    public void A_configuration_is_written_with_the_roles_that_it_has()
    {
        Configuration joint = Configuration.Of([new(1), new(2), new(3)], [new(4)], [new(1)]).WithWitnesses([new(3)]);

        Assert.Equal(
            Json("index:7,term:2,kind:'configuration',voters:['1','2','3'],outgoing:['1'],learners:['4'],witnesses:['3']"),
            TextOf(EntryKind.Configuration, ConfigurationEntry.Encode(joint)));
        Assert.Equal(
            Json("index:7,term:2,kind:'configuration',voters:['1']"), TextOf(EntryKind.Configuration, ConfigurationEntry.Encode(Configuration.Of([new(1)]))));
    }

    [Fact]
    public void An_entry_that_is_no_command_still_has_its_line()
    {
        Assert.Equal(Json("index:7,term:2,kind:'no_op'"), TextOf(EntryKind.NoOp, default));
        Assert.Equal(Json("index:7,term:2,kind:'unknown'"), TextOf(EntryKind.Configuration, default));
        Assert.Equal(Json("index:7,term:2,kind:'unknown'"), TextOf(EntryKind.Command, default));
        Assert.Equal(Json("index:7,term:2,kind:'unknown'"), TextOf(EntryKind.Command, CommandHeader.Wrap(new MemberId(3), 1, [0xff])));
    }

    private static string TextOf(EntryKind kind, ReadOnlyMemory<byte> data) => AuditText.Of(new Entry(7, 2, kind, data));

    private static string Json(string fields) => $"{{{Name().Replace(fields, "'$1':").Replace('\'', '"')}}}";

    [GeneratedRegex(@"(\w+):")]
    private static partial Regex Name();
}
