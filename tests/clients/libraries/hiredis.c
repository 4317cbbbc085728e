// hiredis PORT OTHER_PORT: two connections to two nodes, in database 1.
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <hiredis/hiredis.h>

// Replies are not freed: the program ends at once.
#define ASK(...) ((redisReply*)redisCommand(__VA_ARGS__))

static int says(const redisReply* reply, const char* text) {
    return reply->str != NULL && strcmp(reply->str, text) == 0;
}

static redisReply* next_reply(redisContext* client) {
    void* reply = NULL;
    assert(redisGetReply(client, &reply) == REDIS_OK);
    return reply;
}

static redisContext* connect_to(const char* port) {
    redisContext* const client = redisConnect("127.0.0.1", atoi(port));
    assert(client->err == 0 && says(ASK(client, "SELECT 1"), "OK"));
    return client;
}

int main(int count, char** words) {
    assert(count == 3);
    redisContext* const one = connect_to(words[1]);
    redisContext* const other = connect_to(words[2]);

    assert(says(ASK(one, "SET text %b", "a\0b", (size_t)3), "OK"));
    assert(memcmp(ASK(other, "GET text")->str, "a\0b", 4) == 0);
    assert(ASK(one, "HSET hash a 1 b 2")->integer == 2 && says(ASK(other, "HGET hash b"), "2"));
    assert(ASK(one, "SADD set a b a")->integer == 2);
    assert(ASK(one, "ZADD ranks 2 b 1 a")->integer == 2);
    assert(says(ASK(other, "ZRANGE ranks 0 -1")->element[1], "b"));
    assert(says(ASK(one, "XADD stream 1-1 a b"), "1-1") && ASK(other, "XLEN stream")->integer == 1);
    assert(ASK(one, "LLEN hash")->type == REDIS_REPLY_ERROR);
    assert(ASK(one, "EVAL %s 1 set", "return redis.call('scard', KEYS[1])")->integer == 2);

    const char* const transaction[] = {"MULTI", "INCR count", "RPUSH list a b", "EXEC"};
    for (int i = 0; i < 4; ++i) {
        redisAppendCommand(one, transaction[i]);
    }
    assert(says(next_reply(one), "OK"));
    assert(says(next_reply(one), "QUEUED") && says(next_reply(one), "QUEUED"));
    assert(next_reply(one)->element[1]->integer == 2);

    redisAppendCommand(other, "BLPOP jobs 0");
    for (int is_sent = 0; !is_sent;) {
        assert(redisBufferWrite(other, &is_sent) == REDIS_OK);
    }
    assert(ASK(one, "RPUSH jobs first")->integer == 1);
    assert(says(next_reply(other)->element[1], "first"));

    assert(says(ASK(other, "SUBSCRIBE news")->element[0], "subscribe"));
    assert(ASK(one, "PUBLISH news hello")->type == REDIS_REPLY_INTEGER);
    assert(says(next_reply(other)->element[2], "hello"));
    return 0;
}
